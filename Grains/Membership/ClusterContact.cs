using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Core.Time;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Membership;

/// <summary>
/// Reads the list of members again and again, so that a silo soon learns that the others have declared it dead. A silo that can read it no longer
/// asks other silos instead. If none of them answers either, the silo closes its buckets. So does a silo that is missing from the list.
/// </summary>
internal sealed partial class ClusterContact(
    IClusterMembershipService membership,
    IMembershipTable table,
    SiloAgents agents,
    OwnedBuckets owned,
    ILocalSiloDetails self,
    IOptions<ClusterMembershipOptions> options,
    [FromKeyedServices(TimeProviderNames.Grains)] TimeProvider bucketTime,
    ILogger<ClusterContact> log,
    ContactClock? clock = null,
    ClusterCircuit? circuit = null) : IClusterContact, IDisposable
{
    private const int MostAsked = 5;

    // Contact is about machines. A test that advances the silo's TimeProvider has not cut the silo off.
    private readonly TimeProvider _time = clock?.Time ?? TimeProvider.System;

    private readonly TimeSpan _longest = Timeouts.OfStep(LongestWithout(options.Value), clock?.Time);
    private readonly TimeSpan _interval = options.Value.ProbeTimeout;
    private readonly BackgroundLoops _loops = new(clock?.Time ?? TimeProvider.System, log);
    private long _lastContact;
    private volatile bool _isLost;
    private volatile bool _isUnlisted;

    /// <summary>Whether the stored list lacked this silo when it was last read. Other silos may then be a cluster without it.</summary>
    public bool IsUnlisted => _isUnlisted;

    public TimeSpan? LostFor => _isLost ? _time.GetElapsedTime(Volatile.Read(ref _lastContact)) : null;

    /// <summary>Returns the time without contact that closes the buckets. Others need twice as long to declare a silent silo dead.</summary>
    public static TimeSpan LongestWithout(ClusterMembershipOptions options) => options.MaxProbeTimeout * options.NumMissedProbesLimit / 2;

    public void Start()
    {
        Volatile.Write(ref _lastContact, _time.GetTimestamp());
        _loops.Run("The check of the contact with the cluster", WatchAsync);
    }

    public Task StopAsync() => _loops.StopAsync();

    public void Dispose() => _loops.Dispose();

    private async Task WatchAsync()
    {
        Update();
        using var timer = new PeriodicTimer(_interval, _time);
        while (await timer.WaitForNextTickAsync(_loops.Stopping).ConfigureAwait(false))
        {
            var start = _time.GetTimestamp();
            var hasContact = await IsListReadableAsync().ConfigureAwait(false)
                || (!_isUnlisted && await IsAnyoneThereAsync().ConfigureAwait(false));
            if (hasContact)
            {
                Volatile.Write(ref _lastContact, start);
            }

            Update();
            circuit?.SetCutOff(_isLost && !hasContact);
        }
    }

    private void Update()
    {
        // In this order: if the process is paused in between, the buckets close too early, not too late.
        var now = owned.Clock.Now;
        var elapsed = _time.GetElapsedTime(Volatile.Read(ref _lastContact));
        var isLost = _isUnlisted || elapsed > _longest;
        if (isLost && !_isLost && !_isUnlisted)
        {
            LogLost(log, (long)elapsed.TotalSeconds);
        }
        else if (!isLost && _isLost)
        {
            LogBack(log);
        }

        // If buckets have a clock of their own, as in tests, it says nothing about the contact.
        _isLost = isLost;
        owned.OpenUntil = isLost ? 0 : ReferenceEquals(_time, bucketTime) ? Ticks.Add(now, (_longest - elapsed).Ticks) : Ticks.Never;
    }

    private async Task<bool> IsListReadableAsync()
    {
        try
        {
            return await IsListedAsync().WaitAsync(_interval, _time, _loops.Stopping).ConfigureAwait(false);
        }
        catch (Exception) when (!_loops.Stopping.IsCancellationRequested)
        {
            return false;
        }
    }

    private async Task<bool> IsListedAsync()
    {
        // If the list says that this silo is dead, Orleans ends the process.
        await membership.Refresh(default, _loops.Stopping).ConfigureAwait(false);

        // Orleans ignores a list that is older than its own, so only the stored list shows that the store has lost this silo.
        var isUnlisted = (await table.ReadAllAsync(_loops.Stopping).ConfigureAwait(false)).TryGet(self.SiloAddress) is null;
        if (isUnlisted && !_isUnlisted)
        {
            LogUnlisted(log);
        }

        _isUnlisted = isUnlisted;
        return !isUnlisted && !ClusterLosses.IsLost(membership.CurrentSnapshot.GetSiloStatus(self.SiloAddress));
    }

    /// <summary>Asks some other silos whether they answer. A silo without others goes on, so that it outlasts an outage of the store.</summary>
    private async Task<bool> IsAnyoneThereAsync()
    {
        SiloAddress[] others = [.. agents.ActiveSilos.Where(silo => !silo.Equals(self.SiloAddress))];
        RandomNumberGenerator.Shuffle(others.AsSpan());
        return others.Length == 0 || await agents.IsAnyAliveAsync(others.Take(MostAsked), _loops.Stopping).ConfigureAwait(false);
    }

    [LoggerMessage(1, LogLevel.Warning, "This silo has reached neither the list of members nor another silo for {Seconds} s. It grants no permits until it reaches one of them, because others may answer for its buckets")]
    private static partial void LogLost(ILogger log, long seconds);

    [LoggerMessage(2, LogLevel.Information, "This silo reaches the cluster again, and its buckets answer")]
    private static partial void LogBack(ILogger log);

    [LoggerMessage(3, LogLevel.Error, "This silo is missing from the membership table, so the store has lost data. It grants no permits, because other silos may form a cluster without it. Restart it")]
    private static partial void LogUnlisted(ILogger log);
}
