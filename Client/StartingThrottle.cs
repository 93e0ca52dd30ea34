using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Client;

/// <summary>
/// Takes the calls that come before the cluster's rules are known, such as those of a startup task. They wait for the rules. After one has waited in
/// vain, all are answered at once, as in any other outage.
/// </summary>
/// <param name="engine">Answers when the rules are known.</param>
/// <param name="ready">Completes when the rules are known.</param>
/// <param name="options">The longest wait, and the answer afterwards.</param>
/// <param name="time">Measures the wait.</param>
internal sealed class StartingThrottle(ThrottleEngine engine, Task ready, ThrottleClientOptions options, TimeProvider time)
    : IThrottle, ICallSpacing, ILeaseAnswers
{
    private const string UnknownRules = "cluster";

    private volatile bool _isLate;

    public static Failure NotConnected { get; } = Failure.Of(FailureReason.NotConnected);

    public ICallSpacing Spacing => this;

    public bool IsReady => ready.IsCompleted;

    private ILeaseAnswers Leases => engine;

    /// <summary>Waits for the rules, and returns whether they are known.</summary>
    public async ValueTask<bool> IsReadyAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!ready.IsCompleted && !_isLate)
        {
            var timeout = Timeouts.OfCall(options.Timeout, time);
            await ready.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            _isLate = true;
        }

        return ready.IsCompleted;
    }

    /// <summary>Returns the answer to a request while the rules are unknown.</summary>
    public Decision Decide(ThrottleRequest request) => Decision.Now(new(RuleOf(UnknownRules), request.Key ?? "", NotConnected));

    public ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.AcquireAsync(request, token), Decide(request), cancellationToken);

    public ValueTask<Decision> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.ReserveAsync(request, token), Decide(request), cancellationToken);

    public ValueTask<IReadOnlyList<Decision>> ReserveEachAsync(IReadOnlyList<ThrottleRequest> requests, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.ReserveEachAsync(requests, token), [.. requests.Select(Decide)], cancellationToken);

    public ValueTask<Decision> PeekAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.PeekAsync(request, token), Decide(request), cancellationToken);

    public ValueTask<RuleDecision?> InspectAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.InspectAsync(ruleId, key, token), new RuleDecision(RuleOf(ruleId), key, NotConnected), cancellationToken);

    public ValueTask<bool> ReturnAsync(Decision decision, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.ReturnAsync(decision, token), !decision.IsAllowed || decision.Error is not null, cancellationToken);

    public ValueTask<Decision> ReturnAsync(ThrottleRequest request, DateTimeOffset? at = null, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.ReturnAsync(request, at, token), Decide(request), cancellationToken);

    public ValueTask<IReadOnlyList<SettledRule>> SettleAsync(
        string hold, long? cost = null, Attributes attributes = default, CancellationToken cancellationToken = default) => AskAsync(
        token => engine.SettleAsync(hold, cost, attributes, token),
        [.. LeaseText.Parse(hold).Select(part => new SettledRule(RuleOf(part.RuleId), part.Key, null, 0, NotConnected))],
        cancellationToken);

    public ValueTask<Decision> PauseAsync(ThrottleRequest request, TimeSpan duration, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.PauseAsync(request, duration, token), Decide(request), cancellationToken);

    public ValueTask<bool> EndLeaseAsync(string lease, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.EndLeaseAsync(lease, token), false, cancellationToken);

    public ValueTask<DateTimeOffset?> RenewLeaseAsync(string lease, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.RenewLeaseAsync(lease, token), null, cancellationToken);

    public ValueTask<Answer<bool>> TryEndLeaseAsync(string lease, CancellationToken cancellationToken) =>
        AskAsync(token => Leases.TryEndLeaseAsync(lease, token), Answer<bool>.Failed(NotConnected), cancellationToken);

    public ValueTask<Answer<DateTimeOffset?>> TryRenewLeaseAsync(string lease, CancellationToken cancellationToken) =>
        AskAsync(token => Leases.TryRenewLeaseAsync(lease, token), Answer<DateTimeOffset?>.Failed(NotConnected), cancellationToken);

    public ValueTask<Answer<TResult>?> RunAsync<TResult>(string ruleId, string key, IBucketOp<TResult> op, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.RunAsync(ruleId, key, op, token), Answer<TResult>.Failed(NotConnected), cancellationToken);

    public ValueTask<StartDecision> StartAsync(Decision decision, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.Spacing.StartAsync(decision, token), StartDecision.Failed(NotConnected, options.OnError == OnError.Allow), cancellationToken);

    public ValueTask<StartDecision> StartAsync(ThrottleRequest request, DateTimeOffset at, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.Spacing.StartAsync(request, at, token), StartDecision.Failed(NotConnected, options.OnError == OnError.Allow), cancellationToken);

    public ValueTask<bool> ReportStartedAsync(Decision decision, TimeSpan ago, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.Spacing.ReportStartedAsync(decision, ago, token), false, cancellationToken);

    public ValueTask<bool> ReportStartedAsync(ThrottleRequest request, DateTimeOffset at, TimeSpan ago, CancellationToken cancellationToken = default) =>
        AskAsync(token => engine.Spacing.ReportStartedAsync(request, at, ago, token), false, cancellationToken);

    private async ValueTask<TResult> AskAsync<TResult>(Func<CancellationToken, ValueTask<TResult>> ask, TResult otherwise, CancellationToken cancellationToken) =>
        await IsReadyAsync(cancellationToken).ConfigureAwait(false) ? await ask(cancellationToken).ConfigureAwait(false) : otherwise;

    private Rule RuleOf(string id) => LimitBy.Unlimited(id) with { OnError = options.OnError };
}
