using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Grains.Rules;

/// <summary>Holds back the answer to an edit until the silos have the new rules. A caller of the grains sends no version that would make them catch up.</summary>
internal sealed class RuleRollout(
    IRuleVersions silos, IOverrideFollowers followers, SiloLife life, IOptions<SiloMessagingOptions> messaging, TimeProvider time)
{
    // A silo that fails to answer this often has probably crashed, and must not delay every edit for long.
    private const int MostSilences = 3;
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);

    /// <summary>Completes when every silo that answers has this version, or after five seconds. It never fails, because the edit is stored.</summary>
    public async Task AwaitAsync(long version)
    {
        using var patience = NewPatience();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, life.Draining);
        for (var (round, silences) = (0, 0); !ending.IsCancellationRequested; round++)
        {
            var nodes = await silos.GetAsync(ending.Token);
            silences += nodes.Any(node => node.Version is null) ? 1 : 0;
            if (nodes.All(node => node.Version >= version || (node.Version is null && silences >= MostSilences)))
            {
                return;
            }

            await Task.Delay(Pause * round * round, time, ending.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    /// <summary>The same for a version of the overrides.</summary>
    public async Task AwaitOverridesAsync(long version)
    {
        using var patience = NewPatience();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, life.Draining);
        await followers.EnsureAsync(version, MostSilences, ending.Token);
    }

    private CancellationTokenSource NewPatience()
    {
        var longest = Timeouts.OfStep(Longest, time);
        return new(TimeSpan.FromTicks(Math.Min(longest.Ticks, messaging.Value.ResponseTimeout.Ticks / 2)), time);
    }
}
