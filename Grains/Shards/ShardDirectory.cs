using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Buckets;
using Throttle.Client.Shards;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>
/// Knows the silo of each shard, from the openings that ask this silo and from the other hosts' lists. A wrong entry only costs
/// a hop, because a bucket starts only where its shard is open. Safe for concurrent use.
/// </summary>
internal sealed class ShardDirectory(
    IServiceProvider services,
    OwnedBuckets owned,
    ShardSurvey survey,
    ShardHomes homes,
    SiloAgents agents,
    HostMembership membership,
    ILocalSiloDetails self,
    [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider time) : IShardRoutes
{
    private const int FirstPauseMilliseconds = 2;
    private const int MostDoublings = 7;

    private static readonly TimeSpan LongestSearch = TimeSpan.FromSeconds(30);

    // A lost message must not hold up all callers of a shard for the time-out of a grain call.
    private readonly CallDeadlines _deadlines = new(TimeSpan.FromSeconds(1), time);
    private readonly SiloAddress?[] _hosts = new SiloAddress[ShardNumber.Count];
    private readonly Task?[] _locating = new Task[ShardNumber.Count];

    // ShardHost depends on this class, so it cannot be a constructor parameter.
    private ShardHost Host => field ??= services.GetRequiredService<ShardHost>();

    /// <summary>Returns the active silo on which a shard is open or opening; null if that is not known.</summary>
    public SiloAddress? Find(Shard shard)
    {
        if (shard.State == ShardState.Open)
        {
            return self.SiloAddress;
        }

        var other = _hosts[shard.Number] is { } known && !known.Equals(self.SiloAddress) ? known : null;
        var host = shard.Claim is not null ? self.SiloAddress : other;
        return host is not null && membership.CurrentSnapshot.GetSiloStatus(host) == SiloStatus.Active ? host : null;
    }

    SiloAddress? IShardRoutes.Find(int shard) => Find(owned.Shards[shard]);

    /// <summary>Whether this silo has ever heard of the shard's silo.</summary>
    public bool WasFound(Shard shard) => _hosts[shard.Number] is not null;

    public void Learn(int shard, SiloAddress host) => _hosts[shard] = host;

    /// <summary>
    /// Looks for the shard's silo, and opens the shard if it has none. Concurrent callers share the call, and it never throws.
    /// </summary>
    public Task LocateAsync(Shard shard)
    {
        var located = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Interlocked.CompareExchange(ref _locating[shard.Number], located.Task, null) is { } running)
        {
            return running;
        }

        AskAsync(shard, located).Ignore();
        return located.Task;
    }

    /// <summary>Looks for the silos of many shards, and opens those of which no silo has anything.</summary>
    /// <returns>False if a host has not answered. It would hold up all openings, so none has begun.</returns>
    public async Task<bool> TryLocateAllAsync(Shard[] shards)
    {
        var before = _hosts.ToArray();
        var answers = await Task.WhenAll(survey.Begin()).ConfigureAwait(false);
        foreach (var answer in answers)
        {
            Array.ForEach(answer.Shards?.Served ?? [], shard => Correct(shard, answer.Host, before[shard]));
        }

        if (Array.Exists(answers, answer => answer.Shards is null))
        {
            return false;
        }

        var unused = shards.Where(shard => !shard.IsHeld && !Array.Exists(answers, answer => answer.Shards!.Has(shard.Number)));
        await OpenAtHomeAsync(unused).ConfigureAwait(false);
        return true;
    }

    /// <summary>
    /// Gives a silent host the shards that are not where their entries say. A call for one would be passed on to it, and wait for its
    /// time-out. It never throws.
    /// </summary>
    public async Task BlameAsync(SiloAddress[] silent)
    {
        var before = _hosts.ToArray();
        var others = agents.ActiveSilos.Except([self.SiloAddress, .. silent]).ToArray();
        var asking = agents.AskAsync<ShardList>(others, agent => agent.ListShardsAsync()!, CancellationToken.None);
        var lists = await asking.ConfigureAwait(false);
        foreach (var (shard, known) in before.Index())
        {
            var place = Array.IndexOf(others, known);
            if (place >= 0 && lists[place]?.Has(shard) == false)
            {
                var serving = Array.FindIndex(lists, list => list?.Has(shard) == true);
                Correct(shard, serving >= 0 ? others[serving] : silent[0], known);
            }
        }
    }

    /// <summary>Asks the homes of shards to open them; see <see cref="ISiloAgent.OpenShardsAsync"/>. It never throws.</summary>
    public Task OpenAtHomeAsync(IEnumerable<Shard> shards)
    {
        var groups = shards.Select(shard => shard.Number).GroupBy(homes.Find).Where(group => group.Key is not null);
        return Task.WhenAll(groups.Select(group => OpenAtAsync(group.Key!, [.. group])));
    }

    /// <summary>Like <see cref="Find"/>, but asks until the silo is known.</summary>
    /// <exception cref="SiloUnavailableException">No silo has taken the shard in time.</exception>
    public async Task<SiloAddress> SearchAsync(Shard shard)
    {
        var began = time.GetTimestamp();
        for (var failed = 0; ; failed++)
        {
            if (Find(shard) is { } host)
            {
                return host;
            }

            if (!owned.IsOpen || time.GetElapsedTime(began) > LongestSearch)
            {
                throw new SiloUnavailableException(CallFailures.NotTheOwner);
            }

            await (failed % 2 == 0 ? LocateAsync(shard) : PauseAsync((failed + 1) / 2, CancellationToken.None)).ConfigureAwait(false);
        }
    }

    /// <summary>Waits while the shard opens on this silo. If it does not, the call that has come here shows that some silo's entry is wrong.</summary>
    public async Task WaitForOpeningAsync(Shard shard, CancellationToken cancellationToken)
    {
        if (shard is { State: ShardState.Closed, Claim: null })
        {
            await LocateAsync(shard).WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        for (var changed = shard.Changed; shard is { State: ShardState.Closed, Claim: not null }; changed = shard.Changed)
        {
            await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Waits before the next attempt, from 2 ms after the first failure to a quarter of a second.</summary>
    public Task PauseAsync(int failed, CancellationToken cancellationToken) =>
        Task.Delay(TimeSpan.FromMilliseconds(FirstPauseMilliseconds << Math.Min(failed - 1, MostDoublings)), time, cancellationToken);

    private async Task AskAsync(Shard shard, TaskCompletionSource located)
    {
        var asking = LookUpAsync(shard);
        asking.Ignore();
        await asking.WaitAsync(_deadlines.Next(CancellationToken.None).Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Volatile.Write(ref _locating[shard.Number], null);
        located.SetResult();
    }

    private async Task LookUpAsync(Shard shard)
    {
        // The call is for all keys of the shard, and must not carry one caller's context.
        RequestContext.Clear();
        var before = _hosts[shard.Number];
        if (await AskHostsAsync(shard).ConfigureAwait(false) is { } host)
        {
            Correct(shard.Number, host, before);
        }
        else if (shard.State == ShardState.Closed)
        {
            await OpenAtHomeAsync([shard]).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the first host that says it serves the shard, without waiting for a silent one; null if none does.</summary>
    private async Task<SiloAddress?> AskHostsAsync(Shard shard)
    {
        var calls = survey.Begin();
        while (calls.Count > 0)
        {
            var answered = await Task.WhenAny(calls).ConfigureAwait(false);
            calls.Remove(answered);
            var (host, list) = await answered.ConfigureAwait(false);
            if (list?.Serves(shard.Number) == true)
            {
                // A new silo learns all shards of that host at once.
                Array.ForEach(list.Served, other => Correct(other, host, before: null));
                return host;
            }
        }

        return null;
    }

    private async Task OpenAtAsync(SiloAddress home, int[] shards)
    {
        if (home.Equals(self.SiloAddress))
        {
            Host.Open(shards);
            return;
        }

        var before = Array.ConvertAll(shards, shard => _hosts[shard]);
        var asking = agents.AskAsync(home, agent => agent.OpenShardsAsync(shards), SiloAgents.Patience, CancellationToken.None);
        if (await asking.ConfigureAwait(false))
        {
            foreach (var (shard, known) in shards.Zip(before))
            {
                Correct(shard, home, known);
            }
        }
    }

    /// <summary>Enters an answer, unless an opening has asked this silo since the question. That opening is newer.</summary>
    private void Correct(int shard, SiloAddress host, SiloAddress? before) => Interlocked.CompareExchange(ref _hosts[shard], host, before);
}
