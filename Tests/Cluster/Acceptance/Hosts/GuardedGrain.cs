using Throttle.Client.Filters;

namespace Throttle.Tests.Cluster.Acceptance;

/// <inheritdoc cref="IGuardedGrain"/>
public sealed class GuardedGrain(ProtectedHandler handler) : Grain, IGuardedGrain
{
    [Throttle(Row.FirstRule, KeyParameter = nameof(user), AttributeParameters = [nameof(plan), nameof(words)])]
    public Task RunAsync(string user, string? plan, string? words, int workSeconds) => handler.RunAsync(user, workSeconds);

    [Throttle(Row.FirstRule, KeyParameter = nameof(user), AttributeParameters = [nameof(plan), nameof(words)], MaxWait = "30s")]
    public Task WaitAndRunAsync(string user, string? plan, string? words, int workSeconds) => handler.RunAsync(user, workSeconds);
}
