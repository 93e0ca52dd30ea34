using Throttle.Core.Inline;
using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Checks;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>A request of a client that is far below its limit.</summary>
/// <param name="At">The instant in ticks since the beginning.</param>
/// <param name="Caller">The name of the process that asks.</param>
/// <param name="Rule">One of <see cref="InnocentClients.Rules"/>.</param>
/// <param name="Key">The key.</param>
/// <param name="IsInline">Whether the request brings the rule's limit along.</param>
internal sealed record AskInnocently(long At, string Caller, Rule Rule, string Key, bool IsInline) : Step(At)
{
    public override bool Do(Run run) => run.Ready(Caller) is { } node && run.Watch(run.Innocents.WatchAsync(this, SendAsync(node)));

    public override string ToString() => $"{Caller} asks {(IsInline ? "the limit of " : "")}'{Rule.Id}' for the innocent '{Key}'";

    private async Task<Reply> SendAsync(Node node) => IsInline
        ? new(await node.Get<IInlineLimits>().AskAsync(new(Rule.Id, Key, Rule.Limit)))
        : new(await node.Throttle.AcquireAsync(new([("user", Key), ("member", "a")]) { Rule = Rule.Id }));
}
