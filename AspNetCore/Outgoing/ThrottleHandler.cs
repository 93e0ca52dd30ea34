using System.Net;
using System.Net.Http.Headers;
using Microsoft.Extensions.Logging;
using Throttle.AspNetCore.Answers;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Time;

namespace Throttle.AspNetCore.Outgoing;

/// <summary>
/// Makes calls to an API wait for permits. When the API still refuses a call (429 or 503, or RESOURCE_EXHAUSTED or UNAVAILABLE by gRPC) and
/// says for how long, the handler pauses the call's buckets for every process; see <see cref="IThrottle.PauseAsync"/> and <see cref="RefusalWait"/>.
/// </summary>
/// <remarks>
/// <para>A call that would wait longer than <see cref="ThrottleHandlerOptions.MaxWait"/> is not sent. It gets 429 with <c>Retry-After</c>, the
/// reason phrase <c>Throttled before sending</c> and problem+json, or 503 if a rule could not be asked and its on-error is deny. A gRPC call
/// gets the status RESOURCE_EXHAUSTED or UNAVAILABLE. The caller gets every answer of the API unchanged. The handler never repeats a call.</para>
/// <para>Cancelling ends the wait and gives the permits back. A <c>spacing</c> rule keeps calls an interval apart, counted from when they are
/// sent. A place of a <c>concurrency</c> rule is held until the body of the answer ends, fails or is disposed. If nobody reads the
/// body for the rule's lease time, the place becomes free.</para>
/// <para>This process also holds back its calls to the whole API, whichever buckets they have, and even if the throttle does not answer.</para>
/// </remarks>
public sealed class ThrottleHandler : DelegatingHandler
{
    private readonly IThrottle _throttle;
    private readonly ThrottleHandlerOptions _options;
    private readonly Holds _holds;
    private readonly MonotonicClock _clock;
    private readonly PermitRequests _permits;
    private readonly RemoteWait? _remote;

    /// <summary>A handler that shares nothing with other handlers.</summary>
    /// <param name="throttle">The throttle.</param>
    /// <param name="options">The rules to ask, and how long calls may wait; null for the defaults.</param>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    public ThrottleHandler(IThrottle throttle, ThrottleHandlerOptions? options = null)
        : this(throttle, options ?? new(), new())
    {
    }

    internal ThrottleHandler(IThrottle throttle, ThrottleHandlerOptions options, Holds holds)
    {
        ArgumentNullException.ThrowIfNull(throttle);
        (_throttle, _options, _holds) = (throttle, options.Checked(), holds);
        _clock = new(_options.TimeProvider);
        _permits = new(throttle, _clock);
        _remote = IRemoteThrottle.IsRemote(throttle) ? new(throttle, _clock, _permits) : null;
    }

    /// <summary>The warnings of a client, and their log; null for a handler that was made by hand.</summary>
    internal (HandlerWatch Watch, ILogger Log)? Warnings { get; init; }

    /// <summary>Knows the rules of incoming requests; null for a handler that was made by hand.</summary>
    internal RuleDirections? Directions { get; init; }

    /// <inheritdoc/>
    /// <exception cref="NotSupportedException">Always: waiting would block the caller's thread.</exception>
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        throw new NotSupportedException("A throttled call may have to wait, and must not block a thread; use SendAsync.");

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(request);
        var (api, asked) = (_options.Api(request), _options.Ask(request));
        var deadline = Ticks.Add(_clock.Now, _options.MaxWait.Ticks);
        while (true)
        {
            if (await WaitForHoldAsync(api, asked, deadline, cancellationToken).ConfigureAwait(false) is > 0 and var left)
            {
                return Refuse(request, new ApiProblem(
                    (int)HttpStatusCode.TooManyRequests, "held-back", "The API refused earlier calls, and wants no calls for longer than this call may wait.")
                {
                    RetryAfterTicks = left,
                });
            }

            if (await CallAsync(request, api, asked, deadline, cancellationToken).ConfigureAwait(false) is { } answer)
            {
                return answer;
            }
        }
    }

    /// <summary>Waits for permits, and sends the call.</summary>
    /// <returns>The answer; null if the call must start again.</returns>
    private async Task<HttpResponseMessage?> CallAsync(
        HttpRequestMessage request, string api, ThrottleRequest asked, long deadline, CancellationToken cancellationToken)
    {
        asked = asked with { MaxWait = Ticks.ToTimeSpan(Math.Max(0, deadline - _clock.Now)) };
        if (_remote is not null && await _remote.ForPauseAsync(asked, cancellationToken).ConfigureAwait(false))
        {
            return null;
        }

        var asking = _remote is null ? _permits.AcquireAsync(asked, cancellationToken) : _permits.ReserveAsync(asked, cancellationToken);
        await using var permit = await asking.ConfigureAwait(false);
        Directions?.NoteOutgoing(asked.Rule, permit.Decision);
        if (!permit.Decision.IsAllowed)
        {
            return Refuse(request, ApiProblem.Refused(permit.Decision));
        }

        Warnings?.Watch.Check(Warnings.Value.Log, this, asked, permit.Decision);
        var lease = HeldLease.Of(_throttle, permit.Decision, _options.TimeProvider);
        try
        {
            var answer = await StartAsync(request, api, asked, permit, cancellationToken).ConfigureAwait(false);
            if (lease is not null && answer is not null && LeasedContent.IsOpen(answer, request.Method))
            {
                answer.Content = new LeasedContent(answer, request.Method, new(lease, permit.Decision, _clock));
                lease = null;
            }

            return answer;
        }
        finally
        {
            await (lease?.DisposeAsync() ?? default).ConfigureAwait(false);
        }
    }

    /// <summary>Sends a call that has its permits, when its turn has come.</summary>
    /// <returns>The answer; null if the call must start again.</returns>
    private async Task<HttpResponseMessage?> StartAsync(
        HttpRequestMessage request, string api, ThrottleRequest asked, CallPermit permit, CancellationToken cancellationToken)
    {
        var isInTime = _remote is null || await _remote.ForInstantAsync(asked, permit, cancellationToken).ConfigureAwait(false);

        // The API may have refused another call in the meantime. Disposing the permit gives this call's permits back.
        if (!isInTime || HoldOf(api, _clock.Now) > 0)
        {
            permit.MarkExpired();
            return null;
        }

        switch (await permit.StartFreshAsync(cancellationToken).ConfigureAwait(false))
        {
            case PermitOutcome.Started:
                permit.HandOverLease();
                var answer = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
                await HeedAsync(answer, api, asked, cancellationToken).ConfigureAwait(false);
                return answer;
            case PermitOutcome.Expired:
                return null;
            default:
                return Refuse(request, ApiProblem.Unavailable(Failure.Of(FailureReason.Internal)));
        }
    }

    /// <summary>Waits until the API may be called again.</summary>
    /// <returns>Zero when the API may be called; otherwise the remaining time, which is longer than the caller waits.</returns>
    private async ValueTask<long> WaitForHoldAsync(string api, ThrottleRequest asked, long deadline, CancellationToken cancellationToken)
    {
        // The time may have been extended during the wait.
        while (_clock.Now is var now && HoldOf(api, now) is > 0 and var left)
        {
            if (Ticks.Add(now, left) > deadline)
            {
                return left;
            }

            await _permits.WaitToAskAsync(asked, Ticks.Add(now, left), cancellationToken).ConfigureAwait(false);
        }

        return 0;
    }

    /// <summary>Returns how long calls are held back. Another client may have met the refusal, and this one may want no holds at all.</summary>
    private long HoldOf(string api, long now) => _options.MaxHold == TimeSpan.Zero ? 0 : _holds.LeftOf(api, now);

    /// <summary>Holds back further calls as an answer demands. It never fails, because the caller must get that answer.</summary>
    private async ValueTask HeedAsync(HttpResponseMessage answer, string api, ThrottleRequest asked, CancellationToken cancellationToken)
    {
        var pause = await PauseOfAsync(answer, api, cancellationToken).ConfigureAwait(false);
        var ticks = Math.Min(pause?.Ticks ?? 0, _options.MaxHold.Ticks);
        if (ticks > 0)
        {
            var now = _clock.Now;
            _holds.Hold(api, now, Ticks.Add(now, ticks));
            await PauseAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task PauseAsync() => await _throttle.PauseAsync(asked, new(ticks), CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Returns how long the API wants no calls; null if it asks for no pause.</summary>
    private async ValueTask<TimeSpan?> PauseOfAsync(HttpResponseMessage answer, string api, CancellationToken cancellationToken)
    {
        if (_options.RetryAfter(answer) is { } own)
        {
            return own;
        }

        var time = _options.TimeProvider;
        var refusals = _holds.RefusalsOf(api, _clock.Now);
        var isLimit = RefusalWait.IsRateLimit(answer, time, refusals, out var wait);
        wait ??= await SecondaryLimit.WaitOfAsync(answer, refusals, cancellationToken).ConfigureAwait(false);
        if (isLimit || wait is not null)
        {
            return wait ?? ProbeDelay.Grow(_options.DefaultHold, refusals, ProbeDelay.Longest);
        }

        _holds.NoteAccepted(api, _clock.Now);
        return _options.PausesWhenSpent ? RefusalWait.OfSpentLimit(answer, time, refusals: 0) : null;
    }

    private static HttpResponseMessage Refuse(HttpRequestMessage request, ApiProblem problem)
    {
        if (GrpcAnswer.IsCall(request.Content?.Headers.ContentType?.MediaType))
        {
            return GrpcAnswer.Of(request, problem);
        }

        var answer = new HttpResponseMessage((HttpStatusCode)problem.Status!.Value)
        {
            RequestMessage = request,
            ReasonPhrase = "Throttled before sending",
            Content = new ByteArrayContent(ProblemJson.ToBytes(problem)) { Headers = { ContentType = new(ProblemJson.ContentType) } },
        };
        if (problem.RetryAfterTicks is { } ticks)
        {
            answer.Headers.RetryAfter = new RetryConditionHeaderValue(TimeSpan.FromSeconds(RateLimitFields.Seconds(ticks)));
        }

        return answer;
    }
}
