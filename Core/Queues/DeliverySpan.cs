using System.Diagnostics;

namespace Throttle.Core.Queues;

/// <summary>The span of an attempt at queued work. It exists without a listener, too, so that logs and outgoing calls have the trace.</summary>
internal static class DeliverySpan
{
    private const string Name = "throttle.deliver";

    // Listeners choose sources by name, so this one belongs to the engine's traces.
    private static readonly ActivitySource Source = new("Throttle");

    public static Activity Start(string rule, int attempt, string? traceParent)
    {
        // The call that happens to start the attempt may belong to other work.
        Activity.Current = null;
        var span = Source.StartActivity(Name, ActivityKind.Consumer, traceParent)
            ?? (traceParent is null ? new Activity(Name) : new Activity(Name).SetParentId(traceParent)).Start();
        return span.SetTag("throttle.rule", rule).SetTag("throttle.attempt", attempt);
    }
}
