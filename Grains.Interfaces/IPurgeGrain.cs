namespace Throttle.Grains.Interfaces;

/// <summary>The part of <see cref="IRuleGrain"/> that silos of version 0.1.0 lack.</summary>
[Alias("throttle.IPurgeGrain")]
internal interface IPurgeGrain : IGrainWithStringKey
{
    /// <summary>Stores the next version of the rules with the mark of a purge; see <see cref="Core.Rules.IRules.PurgeAsync"/>.</summary>
    /// <exception cref="ArgumentException">The id is invalid, a renamed rule has its buckets, or a silo is too old.</exception>
    [Alias("Purge")]
    [ResponseTimeout(LongCalls.Timeout)]
    ValueTask<RuleEditReply> PurgeAsync(string ruleId, long? expectedVersion, string author, string? comment, CancellationToken cancellationToken = default);
}
