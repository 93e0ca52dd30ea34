using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Client.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Lifecycle;
using Throttle.Grains.Membership;
using Throttle.Grains.Storage;

namespace Throttle.Replicas;

/// <summary>One private silo, from its start to its disposal.</summary>
internal sealed class PrivateSilo(IHost host, SiloEnd end) : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestStop = Timeouts.OfStep(TimeSpan.FromSeconds(20));

    // A handover to other replicas needs no store, and nothing else can succeed without it.
    private static readonly TimeSpan StopWithoutStore = TimeSpan.FromSeconds(5);

    private bool _isStarted;

    public IServiceProvider Services => host.Services;

    public SiloEnd End => end;

    public ClusterRules Rules => Services.GetRequiredService<ClusterRules>();

    /// <summary>Whether the membership table lacks this silo, although the silo has repaired it as far as it may.</summary>
    public bool IsUnlisted => Services.GetRequiredService<ClusterContact>().IsUnlisted;

    private TimeSpan TimeForBuckets => Services.GetRequiredService<StopGuard>().TimeForBuckets;

    /// <summary>Joins the cluster, and waits until that has every rule that this replica declares.</summary>
    /// <exception cref="InvalidOperationException">The silo has ended meanwhile.</exception>
    public async Task StartAsync(ReplicaRules rules, CancellationToken cancellationToken)
    {
        using var starting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var started = host.StartAsync(starting.Token);
        await Task.WhenAny(started, end.Due).ConfigureAwait(false);
        if (!started.IsCompleted)
        {
            await starting.CancelAsync().ConfigureAwait(false);
            await started.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        else
        {
            await started.ConfigureAwait(false);
        }

        _isStarted = started.IsCompletedSuccessfully;
        while (!end.Due.IsCompleted && !rules.AreDeclaredIn(Rules.Current))
        {
            await Task.Delay(Pause, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }

        if (end.Due.IsCompleted)
        {
            throw new InvalidOperationException($"{end.Fatal ?? "The silo does worse than the others"}.");
        }
    }

    /// <summary>Hands the buckets over, or stores them. A silo that was declared dead only ends, because others have its keys.</summary>
    public async Task StopAsync()
    {
        if (!_isStarted)
        {
            return;
        }

        _isStarted = false;
        var hasStore = Services.GetRequiredService<IStoreHealth>().Problem is null;
        var longest = (hasStore ? LongestStop : StopWithoutStore) + TimeForBuckets;
        using var timeout = new CancellationTokenSource(longest, TimeProvider.System);
        if (end.Fatal is not null)
        {
            await timeout.CancelAsync().ConfigureAwait(false);
        }

        await host.StopAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        await ((IAsyncDisposable)host).DisposeAsync().ConfigureAwait(false);
    }
}
