using Orleans.Concurrency;
using Orleans.Placement;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Shards;

namespace Throttle.Grains.Queues;

/// <inheritdoc cref="IDeadLetterGrain"/>
/// <remarks>The index knows the stored dead letters, and each silo knows those in its memory.</remarks>
[Reentrant]
[HashBasedPlacement]
[GrainType("throttle-dead-letters")]
internal sealed class DeadLetterGrain(IGrainContext grainContext, SiloContext context, HostSearch search) : IGrainBase, IDeadLetterGrain
{
    public IGrainContext GrainContext => grainContext;

    /// <summary>Returns the first of some keys after a key.</summary>
    public static string[] FirstOf(IEnumerable<string> keys, string? after) =>
        [.. keys.Where(key => string.CompareOrdinal(key, after) > 0).Order(StringComparer.Ordinal).Take(IDeadLetterGrain.PageKeys)];

    public async Task<string[]> ListKeysAsync(string? after)
    {
        var (rule, rules) = (grainContext.GrainId.Key.ToString()!, context.Rules.Current);
        var (inMemory, silent) = await search.FindAsync(agent => agent.ListDeadLetterKeysAsync(rule, after), SiloAgents.Patience, CancellationToken.None);
        if (silent.Length > 0 && !(rules.IndexOfBuckets(rule) is >= 0 and var index && rules.Rules[index].IsPersisted()))
        {
            throw new FailureException(Failure.Of(FailureReason.OwnerUnreachable));
        }

        try
        {
            var stored = await Task.WhenAll(WorkIndex.DeadLetterKeys.Select(part => context.Grains.GetGrain<IWorkIndexGrain>(part).ListAsync(rule, after)));
            return FirstOf(stored.SelectMany(keys => keys).Union(inMemory, StringComparer.Ordinal), after);
        }
        catch (Exception e)
        {
            throw new FailureException(context.Failures.Tell(FailureReason.Storage, "The index of dead letters", e));
        }
    }
}
