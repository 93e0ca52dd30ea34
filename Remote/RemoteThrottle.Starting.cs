using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Outlines;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Remote.Messages;
using Outcome = Throttle.Remote.Protocol.StartResponse.Types.Outcome;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <content>Starts granted calls under rules that space them.</content>
public sealed partial class RemoteThrottle
{
    private sealed class RemoteSpacing(RemoteThrottle throttle) : ICallSpacing, IRemoteThrottle
    {
        public Task NextRuleChange => throttle._changes.Next;

        public Task<OutlineFindings?> CompareAsync(ApplicationOutline outline, CancellationToken cancellationToken) =>
            ((IRemoteThrottle)throttle).CompareAsync(outline, cancellationToken);

        public ValueTask<StartDecision> StartAsync(Decision decision, CancellationToken cancellationToken = default) =>
            OwnSpacingOf(decision)?.StartAsync(decision, cancellationToken)
            ?? StartAsync(CallOf(decision), _ => FailsOpen(decision), cancellationToken);

        public ValueTask<StartDecision> StartAsync(ThrottleRequest request, DateTimeOffset at, CancellationToken cancellationToken = default)
        {
            if (FindOwn(request, at) is { } named)
            {
                return throttle._rules.Limits!.Throttle.Spacing.StartAsync(named, at, cancellationToken);
            }

            return StartAsync(CallOf(request, at), failure => throttle._rules.Decide(request, failure).IsAllowed, cancellationToken);
        }

        public ValueTask<bool> ReportStartedAsync(Decision decision, TimeSpan ago, CancellationToken cancellationToken = default) =>
            OwnSpacingOf(decision)?.ReportStartedAsync(decision, ago, cancellationToken)
            ?? ReportStartedAsync(CallOf(decision), ago, cancellationToken);

        public ValueTask<bool> ReportStartedAsync(ThrottleRequest request, DateTimeOffset at, TimeSpan ago, CancellationToken cancellationToken = default)
        {
            if (FindOwn(request, at) is { } named)
            {
                return throttle._rules.Limits!.Throttle.Spacing.ReportStartedAsync(named, at, ago, cancellationToken);
            }

            return ReportStartedAsync(CallOf(request, at), ago, cancellationToken);
        }

        /// <summary>Returns the spacing of this process if it has made the decision; otherwise null.</summary>
        private ICallSpacing? OwnSpacingOf(Decision? decision) =>
            decision is not null && throttle._rules.Limits is { } limits && limits.HasMade(decision) ? limits.Throttle.Spacing : null;

        /// <summary>Returns the request with its local rules if this process has granted it; otherwise null.</summary>
        private ThrottleRequest? FindOwn(in ThrottleRequest request, DateTimeOffset at) =>
            throttle._rules.Limits?.HasGrantedAt(at) == true ? throttle._rules.FindLocal(request) : null;

        private static Wire.StartRequest CallOf(Decision decision)
        {
            ArgumentNullException.ThrowIfNull(decision);
            if (!decision.IsAllowed)
            {
                throw new ArgumentException("The decision is a refusal: it granted nothing that could begin.", nameof(decision));
            }

            var asked = decision.Asked is { } request ? RequestMessages.Write(request) : null;
            return new() { Granted = RequestMessages.Write(decision), Asked = asked };
        }

        private static Wire.StartRequest CallOf(in ThrottleRequest request, DateTimeOffset at) =>
            new() { Request = RequestMessages.Write(request), At = MessageTime.Write(at) };

        /// <summary>Whether a granted call may start in an outage. Only the rules that space it have a say.</summary>
        private bool FailsOpen(Decision decision) => !decision.Rules.Any(answer =>
            answer is { Rule: { Mode: RuleMode.Enforce, Limit: SpacingSpec }, Limiter.Grant.Permits: > 0 }
            && (answer.Rule.OnError == OnError.Deny || throttle._options.OnError == OnError.Deny));

        private async ValueTask<StartDecision> StartAsync(Wire.StartRequest message, Func<Failure, bool> failsOpen, CancellationToken cancellationToken)
        {
            var (answer, failure) = await throttle.TryCallAsync((server, call) => server.StartAsync(message, call), isRepeatable: true, cancellationToken).ConfigureAwait(false);
            if (answer is null)
            {
                return StartDecision.Failed(failure!, failsOpen(failure!));
            }

            return new(
                answer.Outcome switch
                {
                    Outcome.Started => PermitOutcome.Started,
                    Outcome.Wait => PermitOutcome.Wait,
                    Outcome.Unavailable => PermitOutcome.Unavailable,
                    _ => PermitOutcome.Expired,
                },
                Ticks.ToTimeSpan(MessageTime.ReadEnd(answer.Within)),
                MessageTime.Read(answer.Wait),
                Failure.TryParse(answer.Error));
        }

        private async ValueTask<bool> ReportStartedAsync(Wire.StartRequest call, TimeSpan ago, CancellationToken cancellationToken)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(ago, TimeSpan.Zero);
            var report = new Wire.ReportStartedRequest { Call = call, Ago = MessageTime.Write(ago) };
            var (answer, _) = await throttle.TryCallAsync((server, options) => server.ReportStartedAsync(report, options), isRepeatable: false, cancellationToken).ConfigureAwait(false);
            return answer is { Useful: true };
        }
    }
}
