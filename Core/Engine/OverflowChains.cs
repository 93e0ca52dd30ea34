using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Finds the payers of one request, for those of its rules that have an <see cref="Rule.Overflow"/>.</summary>
/// <remarks>
/// A bucket either grants an id or notes that it has passed it on, in one step. So concurrent repeats all reach the same payer. The
/// targets are searched for the id first, because a reset, an override or a crash can hide that note.
/// </remarks>
internal sealed class OverflowChains
{
    private readonly IBuckets _buckets;
    private readonly MonotonicClock _clock;
    private readonly Dictionary<(int, string), OverflowLink> _links = [];
    private readonly List<OverflowLink> _heads = [];

    // The request as it is asked at the moment.
    private BucketRequests _request;
    private bool _isLooking;

    public OverflowChains(
        IBuckets buckets,
        MonotonicClock clock,
        BucketRequests request,
        Func<BucketCall, BucketCall?> overflowOf,
        Dictionary<int, OverflowLink?>? formerPayers = null)
    {
        _buckets = buckets;
        _clock = clock;
        _request = request;
        foreach (var call in request.Calls)
        {
            if (formerPayers?.GetValueOrDefault(call.Index) is { } payer)
            {
                _links.TryAdd(payer.Call.Bucket, payer);
                _links.TryAdd(call.Bucket, new(call, _links[payer.Call.Bucket]));
                _heads.Add(_links[call.Bucket]);
            }
        }

        // If its former payer is out of reach, a rule is asked without an overflow. Its bucket then answers that the request is paid.
        _heads.AddRange(request.Calls.Where(call => call.MayOverflow && formerPayers?.ContainsKey(call.Index) != true).Select(Link));

        OverflowLink Link(BucketCall call)
        {
            if (!_links.TryGetValue(call.Bucket, out var link))
            {
                link = new(call, overflowOf(call) is { } next ? Link(next) : null);
                _links.Add(call.Bucket, link);
            }

            return link;
        }
    }

    /// <summary>The first link of each chain.</summary>
    public IReadOnlyList<OverflowLink> Heads => _heads;

    /// <summary>The calls of all links.</summary>
    public IEnumerable<BucketCall> Calls => _links.Values.Select(link => link.Call);

    /// <summary>Whether a chain was asked, and nobody in it pays.</summary>
    public bool IsRefused => Refusal is not null;

    /// <summary>The answer of the first chain in which nobody pays; null if there is none.</summary>
    public Answer<LimiterDecision>? Refusal => _heads.Find(head => head.Last.Answer is not null && head.IsRefused)?.Decisive.Answer;

    /// <summary>Whether a bucket that should have paid did not answer.</summary>
    public bool HasFailure => _heads.Exists(head => head.Last.Answer?.Error is not null);

    /// <summary>The longest delay of a payer, in ticks.</summary>
    public long DelayTicks => _heads.Select(head => head.Last.Answer?.Value.DelayTicks ?? 0).DefaultIfEmpty().Max();

    /// <summary>Whether a request with these calls has chains.</summary>
    public static bool AreNeeded(ReadOnlySpan<BucketCall> calls)
    {
        if (calls.IsEmpty || !calls[0].Set.HasOverflow)
        {
            return false;
        }

        foreach (ref readonly var call in calls)
        {
            if (call.MayOverflow)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether two rules can take permits from the same rule.</summary>
    public static bool SharePayer(in BucketCall one, in BucketCall other) =>
        one.Index == other.Index || (one.Set.HasOverflow && one.Set.ChainOf(one.Index).Last() == other.Set.ChainOf(other.Index).Last());

    /// <summary>Whether the bucket of a call is part of a chain.</summary>
    public bool Contains(in BucketCall call) => _links.ContainsKey(call.Bucket);

    /// <summary>Forgets the answers, so that the chains can be asked again. They must hold nothing. A failure stays.</summary>
    public void Restart()
    {
        foreach (var link in _links.Values.Where(link => link.Answer?.Error is null))
        {
            link.Answer = null;
            link.IsPassedOn = false;
        }
    }

    /// <inheritdoc cref="BucketRequests.ShortenDelays"/>
    public void ShortenDelays(long ticks)
    {
        foreach (var link in _links.Values.Where(link => link.Answer?.IsAnswered == true))
        {
            link.Answer = new(link.Answer!.Value.Value.WithDelayLeft(ticks));
        }
    }

    /// <summary>Gives each chain the answer that it would get, unless it has one. Nothing is taken.</summary>
    public async Task PeekAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        _request = request;
        _isLooking = true;
        foreach (var head in _heads.Where(head => head.Answer is null))
        {
            await AnswerAsync(head, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Takes the permits from one bucket of each chain, until a chain refuses.</summary>
    /// <returns>Whether all chains have paid. Otherwise, and after an exception, call <see cref="ReturnAsync"/>.</returns>
    public async Task<bool> TakeAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        _request = request;
        _isLooking = false;
        if (_request.Once is { } once)
        {
            var find = new FindRequestOp(once.Request.Id);
            await Task.WhenAll(_links.Values.Except(_heads).Where(target => !target.IsChosen).Select(async target =>
            {
                var trace = await _buckets.RunAsync(target.Call.ToBucket(), find, cancellationToken).ConfigureAwait(false);
                target.IsChosen = trace.Value.IsGranted;
            })).ConfigureAwait(false);
        }

        foreach (var head in _heads)
        {
            await AnswerAsync(head, cancellationToken).ConfigureAwait(false);
            if (head.IsRefused)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Gives back all that the request has taken.</summary>
    public async Task ReturnAsync()
    {
        foreach (var head in _heads)
        {
            // A target without an answer may have paid. The notes then stay, and lead the repeat to it.
            if (head.Last.Answer?.Error is not { IsOutcomeUnknown: true })
            {
                await ReturnFromAsync(head).ConfigureAwait(false);
            }
        }
    }

    private async Task ReturnFromAsync(OverflowLink first)
    {
        foreach (var link in first.Path.Reverse().Where(link => link.IsHeld))
        {
            link.IsHeld = false;
            if (_request.Once is { } once)
            {
                await once.WithdrawAsync(link.Call, WithdrawCause.Refused).ConfigureAwait(false);
            }
            else
            {
                var op = ReturnOp.OfUnseen(link.Answer!.Value.Value);
                await _buckets.RunAsync(link.Call, op, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Asks a chain without a wait. If all refuse, a caller that may wait asks the bucket that has room first.</summary>
    private async Task AnswerAsync(OverflowLink head, CancellationToken cancellationToken)
    {
        var isPaused = false;
        for (var link = head; link.Answer is null; link = head.Last)
        {
            await AskAsync(link, 0, link.CanPassOn, cancellationToken).ConfigureAwait(false);
            var answer = link.Answer!.Value;
            if (link is { IsPassedOn: false, CanPassOn: true } && answer.IsAnswered && answer.Value.Lacks(link.Call.Permits))
            {
                isPaused = await PassUnlessPausedAsync(link, cancellationToken).ConfigureAwait(false);
            }
            else if (answer.Value.NeverFits)
            {
                link.Answer = new(RuleAnswers.WithEndOfBlock(link.Call.Rule, answer.Value, _clock));
            }
        }

        var first = head.Decisive;
        var left = _request.MaxWaitTicks == 0 ? 0 : Ticks.Add(_request.AskedAt, _request.MaxWaitTicks) - _clock.Now;
        var needed = first.Answer!.Value.Value.RetryAfterTicks;
        var canReserve = first.Call.Rule.Limit.HasBuckets && !(isPaused && first == head.Last);
        if (canReserve && needed > 0 && needed <= left)
        {
            await ReturnFromAsync(first).ConfigureAwait(false);
            await AskAsync(first, left, mayPassOn: false, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <returns>Whether the bucket is paused. Its refusal then ends with the pause, after which the request can overflow.</returns>
    private async Task<bool> PassUnlessPausedAsync(OverflowLink link, CancellationToken cancellationToken)
    {
        var pause = await _buckets.RunAsync(link.Call.ToBucket(), PauseOp.Read, cancellationToken).ConfigureAwait(false);
        var hasBucketDecided = _request.Once is not null && !_isLooking;
        if (pause.IsGranted() && !hasBucketDecided)
        {
            link.IsPassedOn = true;
            return false;
        }

        var level = link.Answer!.Value.Value;
        var ticks = Math.Max(1, pause.Value.RetryAfterTicks);
        var refusal = LimiterDecision.Refused(level.Limit, level.Remaining, ticks, level.ResetAfterTicks);
        link.Answer = pause.IsAnswered ? new(refusal with { IsPaused = !pause.Value.IsAllowed }) : pause;
        return pause.IsAnswered;
    }

    private async Task AskAsync(OverflowLink link, long maxWaitTicks, bool mayPassOn, CancellationToken cancellationToken)
    {
        var call = link.Call;
        link.IsPassedOn = false;
        var ahead = _request.BookedFor > 0 ? _request.TicksUntilBooked(_clock.Now) : (long?)null;
        var notBefore = call.IsTimed ? ahead : null;
        maxWaitTicks = notBefore ?? maxWaitTicks;
        if (_isLooking)
        {
            link.Answer = await _buckets.PeekAsync(call, maxWaitTicks, _request.Once, cancellationToken).ConfigureAwait(false);
        }
        else if (_request.Once is { } once)
        {
            var when = link.IsBeforeChosen ? PassOn.Always : PassOn.IfLacking;
            var passOn = mayPassOn ? when : PassOn.Never;
            var asking = once.AcquireAsync(call, ahead, maxWaitTicks, passOn, cancellationToken);
            var (answer, isPassedOn) = await asking.ConfigureAwait(false);
            link.Answer = isPassedOn ? new(answer.Value.AsRefusal(answer.Value)) : answer;
            link.IsHeld = isPassedOn || answer.IsGranted();
            link.IsPassedOn = isPassedOn && mayPassOn;
        }
        else
        {
            var taking = notBefore is null
                ? _buckets.AcquireAsync(call, maxWaitTicks, waitUntilDue: false, cancellationToken)
                : _buckets.BookAsync(call, maxWaitTicks, maxWaitTicks, once: null, cancellationToken);
            var answer = await taking.ConfigureAwait(false);
            link.Answer = answer;
            link.IsHeld = answer.Value.Grant.Permits > 0;
        }
    }
}
