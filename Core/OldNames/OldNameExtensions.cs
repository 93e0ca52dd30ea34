using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core;

/// <summary>Lets source code from before version 0.1.0 compile. Each member forwards to the one that its warning names.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OldNameExtensions
{
    // A second name in the enumeration itself would make its ToString ambiguous.
    extension(PermitOutcome)
    {
        [Obsolete("Use PermitOutcome.Started."), EditorBrowsable(EditorBrowsableState.Never)]
        public static PermitOutcome Begun => PermitOutcome.Started;
    }

    extension(OnChange)
    {
        [Obsolete("Use OnChange.CarryOver."), EditorBrowsable(EditorBrowsableState.Never)]
        public static OnChange Keep => OnChange.CarryOver;
    }

    extension(Answer<LimiterDecision> answer)
    {
        [Obsolete("Use Value."), EditorBrowsable(EditorBrowsableState.Never)]
        public LimiterDecision Decision => answer.Value;
    }

    [Obsolete("Use StartAsync."), EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<PermitOutcome> BeginAsync(this CallPermit permit, CancellationToken cancellationToken = default) =>
        permit.StartAsync(cancellationToken);

    [Obsolete("Use Spacing.StartAsync."), EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<StartDecision> BeginAsync(this IThrottle throttle, Decision decision, CancellationToken cancellationToken = default) =>
        throttle.Spacing.StartAsync(decision, cancellationToken);

    [Obsolete("Use Spacing.StartAsync."), EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<StartDecision> BeginAsync(
        this IThrottle throttle, ThrottleRequest request, DateTimeOffset at, CancellationToken cancellationToken = default) =>
        throttle.Spacing.StartAsync(request, at, cancellationToken);

    [Obsolete("Use Spacing.ReportStartedAsync."), EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<bool> RanAsync(this IThrottle throttle, Decision decision, TimeSpan ago, CancellationToken cancellationToken = default) =>
        throttle.Spacing.ReportStartedAsync(decision, ago, cancellationToken);

    [Obsolete("Use Spacing.ReportStartedAsync."), EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<bool> RanAsync(
        this IThrottle throttle, ThrottleRequest request, DateTimeOffset at, TimeSpan ago, CancellationToken cancellationToken = default) =>
        throttle.Spacing.ReportStartedAsync(request, at, ago, cancellationToken);

    [Obsolete("Pass a note, or null, before the cancellation token."), EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<RuleSet> ReplaceAsync(this IRules store, IReadOnlyList<Rule> rules, long? expectedVersion, CancellationToken cancellationToken) =>
        store.ReplaceAsync(rules, expectedVersion, note: null, cancellationToken);
}
