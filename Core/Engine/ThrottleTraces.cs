using System.ComponentModel;
using System.Diagnostics;
using Throttle.Core.Failures;

namespace Throttle.Core.Engine;

/// <summary>
/// The traces of a throttle, on the activity source <c>Throttle</c>: a span <c>throttle.decide</c> for each request or batch,
/// <c>throttle.call</c> for each call to a bucket of the cluster, <c>throttle.store</c> for each operation of the cluster's storage, and
/// <c>throttle.deliver</c> for each attempt at queued work. Spans name rules and outcomes, but never keys. Without a listener, only a
/// delivery has an activity.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ThrottleTraces
{
    /// <summary>The name of the activity source.</summary>
    public const string SourceName = "Throttle";

    private const string Upkeep = "throttle.upkeep";

    private static readonly ActivitySource Source = new(SourceName);

    /// <summary>Whether anybody listens to the traces.</summary>
    internal static bool AreOn => Source.HasListeners();

    /// <summary>Starts the span of a call to a bucket that is a grain.</summary>
    /// <param name="rule">The rule of the bucket, or the name of the protocol if the limit came with the request.</param>
    /// <returns>The span, which ends when it is disposed; null if nobody records it.</returns>
    public static Activity? StartCall(string rule) => AreOn ? Source.StartActivity("throttle.call", ActivityKind.Client)?.SetTag("throttle.rule", rule) : null;

    /// <summary>Starts the span of an operation of the storage.</summary>
    /// <param name="operation"><c>read</c>, <c>write</c> or <c>clear</c>.</param>
    /// <param name="record">The kind of the record, such as <c>bucket</c>.</param>
    /// <returns>The span, which ends when it is disposed; null if nobody records it.</returns>
    public static Activity? StartStorage(string operation, string record) => AreOn && Activity.Current?.OperationName != Upkeep
        ? Source.StartActivity("throttle.store", ActivityKind.Client)?.SetTag("throttle.operation", operation).SetTag("throttle.record", record)
        : null;

    /// <summary>Begins work that serves no request. Its calls get a parent that is not sampled, so they begin no traces.</summary>
    internal static Activity StartUpkeep() =>
        new Activity(Upkeep).SetParentId(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom(), ActivityTraceFlags.None).Start();

    /// <summary>Marks a span as failed.</summary>
    /// <param name="span">The span; null if nobody records it.</param>
    /// <param name="reason">The reason, which also is in the log.</param>
    public static void Fail(Activity? span, Failure reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        span?.SetStatus(ActivityStatusCode.Error, reason.ToString());
    }

    /// <summary>Starts the span of one or more decisions; null if nobody records it.</summary>
    internal static Activity? StartDecision() => AreOn ? Source.StartActivity("throttle.decide") : null;

    /// <summary>Adds the decisive rule and the outcome to a span.</summary>
    internal static void Describe(Activity? span, Decision decision)
    {
        if (span is { IsAllDataRequested: true })
        {
            span.SetTag("throttle.rule", decision.Rule?.Id);
            span.SetTag("throttle.outcome", decision.Error is not null ? "error" : decision.IsAllowed ? "allowed" : "refused");
            if (decision.Error is { } error)
            {
                Fail(span, error);
            }
        }
    }
}
