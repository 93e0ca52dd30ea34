using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Prefetching;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Remote.Messages;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <summary>The permits that were taken ahead for one request.</summary>
/// <param name="all">The supplies of this client.</param>
/// <param name="known">The request.</param>
/// <param name="decider">The only rule that decides it.</param>
/// <param name="ask">Asks the server; throws a <see cref="FailureException"/> if it does not answer.</param>
internal sealed class RequestSupply(
    PermitSupplies all, KnownRequest known, KnownRequest.Decider decider, Func<Wire.PrefetchRequest, ValueTask<Wire.PrefetchResponse>> ask)
    : PermitSupply(all, decider.Rule)
{
    private long _allowed;
    private long _refused;
    private long _permits;
    private bool _isOver;

    /// <summary>Answers a request without a message, if enough permits are left.</summary>
    /// <param name="request">A request with the same content, for one unit or more.</param>
    /// <param name="now">The current time in ticks.</param>
    public Decision? TryAnswer(in ThrottleRequest request, long now)
    {
        var permits = decider.Rule.CostOf(request.Attributes, request.Cost);
        if (permits == 0 || !TryAnswer(permits, now, out var limiter))
        {
            return null;
        }

        if (limiter.IsAllowed || !request.IsTrial)
        {
            Interlocked.Increment(ref limiter.IsAllowed ? ref _allowed : ref _refused);
        }

        Interlocked.Add(ref _permits, limiter.Grant.Permits);
        return Decision.Of(
            request, [new(decider.Rule, decider.Key, limiter)], 0, limiter.IsAllowed, TimeSpan.Zero, Ticks.ToInstant(limiter.IsAllowed ? limiter.Grant.ValidAt : now));
    }

    /// <summary>Whether the permits are of this bucket.</summary>
    public bool IsOf(string rule, string key) =>
        string.Equals(decider.Rule.Id, rule, StringComparison.Ordinal) && string.Equals(decider.Key, key, StringComparison.Ordinal);

    protected override async ValueTask<Answer<PrefetchResult>> RunAsync(PrefetchOp op)
    {
        if (_isOver)
        {
            return Answer<PrefetchResult>.Stale;
        }

        try
        {
            return Read(await ask(new()
            {
                Request = RequestMessages.Write(known.Content.Request),
                Client = op.Client,
                Held = op.Held,
                Returned = op.Returned,
                Wanted = op.Wanted,
                AnsweredAllowed = Interlocked.Exchange(ref _allowed, 0),
                AnsweredRefused = Interlocked.Exchange(ref _refused, 0),
                AnsweredPermits = Interlocked.Exchange(ref _permits, 0),
            }).ConfigureAwait(false));
        }
        catch (FailureException e) when (e.Failure.Reason != FailureReason.Internal)
        {
            return Answer<PrefetchResult>.Failed(e.Failure);
        }
        catch (Exception e) when (e is FailureException or ArgumentException or UnauthorizedAccessException or FormatException or ObjectDisposedException)
        {
            // The server has no such method, or refuses the request. The next one goes there, and its caller gets the error.
            return End();
        }
    }

    protected override void Detach() => known.TryReplace(this, null);

    private Answer<PrefetchResult> Read(Wire.PrefetchResponse response)
    {
        if (response.Rule is null)
        {
            return End();
        }

        var answer = RuleMessages.Read(response.Rule);
        if (answer.Rule != decider.Rule || !string.Equals(answer.Key, decider.Key, StringComparison.Ordinal))
        {
            // The rules have changed. The permits are of another bucket, and expire there.
            known.Forget();
            _isOver = true;
            return Answer<PrefetchResult>.Stale;
        }

        return new(new PrefetchResult(answer.Limiter, response.Kept, MessageTime.Read(response.Life).Ticks, MessageTime.Read(response.RetryAfter).Ticks));
    }

    private Answer<PrefetchResult> End()
    {
        known.Pause(Now);
        _isOver = true;
        return Answer<PrefetchResult>.Stale;
    }
}
