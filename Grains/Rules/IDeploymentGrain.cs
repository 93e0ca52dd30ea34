using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Rules;

/// <summary>The part of the rule grain that follows declared rules. Silos of version 0.4.0 lack it.</summary>
[Alias("throttle.IDeploymentGrain")]
internal interface IDeploymentGrain : IGrainWithStringKey
{
    /// <summary>Stores the next version of the rules.</summary>
    /// <param name="next">The version that is replaced, the new rules, and the marks of their declarations.</param>
    /// <param name="comment">The reason, for the history.</param>
    /// <param name="cancellationToken">Cancels the call before anything has changed.</param>
    [Alias("Deploy")]
    [ResponseTimeout(LongCalls.Timeout)]
    ValueTask<RuleEditReply> DeployAsync(RuleSetWire next, string? comment, CancellationToken cancellationToken = default);
}
