using System.Collections.Concurrent;
using Throttle.Client;
using Throttle.Core.Time;

namespace Throttle.Grains.Membership;

/// <summary>Lets the stops of several silos overlap, and finds out whether this silo's buckets in memory have arrived. Safe for concurrent use.</summary>
/// <remarks>
/// Orleans drops a bucket whose new silo has begun to stop, and tells nobody. So a silo announces its stop, and keeps taking buckets while another
/// silo hands over. And it hands over only when no silo that has announced its stop can be chosen any more. Silos that stop together therefore hand
/// over together, and one that hands over waits for nobody.
/// </remarks>
internal sealed class HandOver(
    HostMembership members, SiloAgents agents, PeerLinks links, ILocalSiloDetails self, ContactClock? clock = null)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestSilence = Timeouts.OfStep(TimeSpan.FromSeconds(5));

    private readonly TimeProvider _time = clock?.Time ?? TimeProvider.System;
    private readonly Lock _gate = new();
    private readonly HashSet<SiloAddress> _announced = [];
    private readonly ConcurrentDictionary<SiloAddress, int> _arrivals = new();
    private bool _isUnderWay;
    private bool _isEarly;
    private int _begun;
    private int _packed;

    public SiloAddress Self => self.SiloAddress;

    private IEnumerable<SiloAddress> Others => members.CurrentSnapshot.Members.Values
        .Where(member => !member.SiloAddress.Equals(Self) && member.Status is SiloStatus.Active or SiloStatus.ShuttingDown).Select(member => member.SiloAddress).Order();

    /// <summary>Notes that another silo is about to stop.</summary>
    /// <returns>Whether this silo is handing over, so that the other one must wait.</returns>
    public bool HearStop(SiloAddress silo)
    {
        lock (_gate)
        {
            _announced.RemoveWhere(IsGone);
            _announced.Add(silo);
            return _isUnderWay;
        }
    }

    /// <summary>Counts a bucket in memory that must move because this silo stops.</summary>
    public void CountLeaving() => Interlocked.Increment(ref _begun);

    /// <summary>Counts such a bucket when it has a new silo, and is serialized for it.</summary>
    public void CountPacked() => Interlocked.Increment(ref _packed);

    /// <summary>Counts such a bucket of another silo, which is now registered here.</summary>
    public void CountArrival(SiloAddress from)
    {
        if (_arrivals.AddOrUpdate(from, 1, static (_, count) => count + 1) == 1)
        {
            _arrivals.Keys.Where(IsGone).ToList().ForEach(silo => _arrivals.TryRemove(silo, out _));
        }
    }

    public int ArrivalsFrom(SiloAddress silo) => _arrivals.GetValueOrDefault(silo);

    /// <summary>Returns the number of buckets that have begun to move, and that no other silo confirms.</summary>
    public async Task<int> CountStrandedAsync(CancellationToken cancellationToken)
    {
        var arrived = 0;
        var isUnreachable = Others.ToLookup(links.Unreachable.Contains);
        foreach (var silos in (IEnumerable<SiloAddress>[])[isUnreachable[false], isUnreachable[true]])
        {
            if (arrived < _packed)
            {
                var counts = await Task.WhenAll(silos.Select(CountAsync)).ConfigureAwait(false);
                arrived += counts.Sum() ?? 0;
            }
        }

        return _begun - arrived;

        Task<int?> CountAsync(SiloAddress silo) =>
            AskAsync<int>(silo, async agent => await agent.CountArrivalsAsync(Self).ConfigureAwait(false), cancellationToken);
    }

    /// <summary>Ends the handover, and returns <see cref="CountStrandedAsync"/>.</summary>
    public async Task<int> EndAsync(CancellationToken cancellationToken)
    {
        var stranded = await CountStrandedAsync(cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            _isUnderWay = false;
        }

        return stranded;
    }

    private bool IsGone(SiloAddress silo) => members.CurrentSnapshot.GetSiloStatus(silo) is SiloStatus.Stopping or SiloStatus.Dead;

    public Task AnnounceAsync(CancellationToken cancellationToken) => Task.WhenAll(Others.Except(links.Unreachable).Select(async silo =>
    {
        while (await AskAsync<bool>(silo, async agent => await agent.AnnounceStopAsync(Self).ConfigureAwait(false), cancellationToken).ConfigureAwait(false) == true)
        {
            await PauseAsync(cancellationToken).ConfigureAwait(false);
        }
    }));

    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested && !TryBegin())
        {
            await PauseAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Begins without waiting for other silos that stop. The queues then go to none of those.</summary>
    public void BeginEarly()
    {
        lock (_gate)
        {
            _isEarly = true;
            _isUnderWay = true;
        }
    }

    private bool TryBegin()
    {
        lock (_gate)
        {
            return _isEarly || (_isUnderWay = !_announced.Overlaps(agents.ActiveSilos));
        }
    }

    /// <summary>Asks until the silo answers; null if it is gone or stays silent, or if the time for the stop is over.</summary>
    private async Task<T?> AskAsync<T>(SiloAddress silo, Func<ISiloAgent, Task<T?>> ask, CancellationToken cancellationToken)
        where T : struct
    {
        for (var began = _time.GetTimestamp(); !cancellationToken.IsCancellationRequested && !IsGone(silo) && _time.GetElapsedTime(began) < LongestSilence;)
        {
            if (await agents.AskAsync([silo], ask, cancellationToken).ConfigureAwait(false) is [{ } answer])
            {
                return answer;
            }

            await PauseAsync(cancellationToken).ConfigureAwait(false);
        }

        return null;
    }

    private async Task PauseAsync(CancellationToken cancellationToken) =>
        await Task.Delay(Pause, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
