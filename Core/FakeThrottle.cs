using System.Collections.Concurrent;
using Throttle.Core.Buckets;

namespace Throttle.Core;

/// <summary>
/// A throttle for unit tests, which answers as you say and records the requests. It has no rules or buckets, so there is nothing to inspect, renew,
/// pause or settle, and every return succeeds. Safe from any number of threads.
/// </summary>
/// <param name="decide">Answers a request, for example with <see cref="Decision.Allowed"/> or <see cref="Decision.Refused"/>.</param>
public sealed class FakeThrottle(Func<ThrottleRequest, Decision> decide) : IThrottle, ICallSpacing
{
    private readonly Func<ThrottleRequest, Decision> _decide = decide ?? throw new ArgumentNullException(nameof(decide));
    private readonly ConcurrentQueue<ThrottleRequest> _requests = new();

    /// <summary>The requests for permits so far, in order. Peeks are left out.</summary>
    public IReadOnlyList<ThrottleRequest> Requests => _requests.ToArray();

    bool IThrottle.AnswersAtOnce => true;

    ICallSpacing IThrottle.Spacing => this;

    /// <inheritdoc/>
    public ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default) => new(Answer(request, cancellationToken));

    ValueTask<Decision> IThrottle.ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken) => AcquireAsync(request, cancellationToken);

    ValueTask<IReadOnlyList<Decision>> IThrottle.ReserveEachAsync(IReadOnlyList<ThrottleRequest> requests, CancellationToken cancellationToken) =>
        new(requests.Select(request => Answer(request, cancellationToken)).ToArray());

    ValueTask<Decision> IThrottle.PeekAsync(ThrottleRequest request, CancellationToken cancellationToken) => new(_decide(request));

    ValueTask<RuleDecision?> IThrottle.InspectAsync(string ruleId, string key, CancellationToken cancellationToken) => default;

    ValueTask<bool> IThrottle.ReturnAsync(Decision decision, CancellationToken cancellationToken) => new(true);

    ValueTask<Decision> IThrottle.ReturnAsync(ThrottleRequest request, DateTimeOffset? at, CancellationToken cancellationToken) =>
        new(Decision.Allowed().WithAnswerOfId(null, isRepeated: false, isReturned: true));

    ValueTask<IReadOnlyList<SettledRule>> IThrottle.SettleAsync(string hold, long? cost, Attributes attributes, CancellationToken cancellationToken) =>
        new(Array.Empty<SettledRule>());

    ValueTask<Decision> IThrottle.PauseAsync(ThrottleRequest request, TimeSpan duration, CancellationToken cancellationToken) => new(Decision.Allowed());

    ValueTask<bool> IThrottle.EndLeaseAsync(string lease, CancellationToken cancellationToken) => new(true);

    ValueTask<DateTimeOffset?> IThrottle.RenewLeaseAsync(string lease, CancellationToken cancellationToken) => default;

    ValueTask<Answer<TResult>?> IThrottle.RunAsync<TResult>(string ruleId, string key, IBucketOp<TResult> op, CancellationToken cancellationToken) => default;

    ValueTask<StartDecision> ICallSpacing.StartAsync(Decision decision, CancellationToken cancellationToken) => new(StartDecision.Free);

    ValueTask<StartDecision> ICallSpacing.StartAsync(ThrottleRequest request, DateTimeOffset at, CancellationToken cancellationToken) => new(StartDecision.Free);

    ValueTask<bool> ICallSpacing.ReportStartedAsync(Decision decision, TimeSpan ago, CancellationToken cancellationToken) => default;

    ValueTask<bool> ICallSpacing.ReportStartedAsync(ThrottleRequest request, DateTimeOffset at, TimeSpan ago, CancellationToken cancellationToken) => default;

    private Decision Answer(ThrottleRequest request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _requests.Enqueue(request);
        return _decide(request);
    }
}
