using System.Net;
using System.Net.Http.Headers;
using Throttle.AspNetCore.Answers;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Time;

namespace Throttle.AspNetCore.Outgoing;

/// <summary>
/// Makes calls to an API wait for permits. When the API still refuses a call (429 or 503, or RESOURCE_EXHAUSTED or UNAVAILABLE by gRPC) and
/// says for how long, the handler holds back further calls until then. It reads <c>Retry-After</c>, <c>RateLimit</c>,
/// <c>RateLimit-Reset</c> and <c>X-RateLimit-Reset</c> (seconds, or an instant since 1970), and of a gRPC server also
/// <c>google.rpc.RetryInfo</c> and <c>grpc-retry-pushback-ms</c>.
/// </summary>
/// <remarks>
/// <para>A call that would wait longer than <see cref="ThrottleHandlerOptions.MaxWait"/> is not sent. It gets 429 with <c>Retry-After</c>, the
/// reason phrase <c>Throttled before sending</c> and problem+json, or 503 if a rule could not be asked and its on-error is deny. A gRPC call
/// gets the status RESOURCE_EXHAUSTED or UNAVAILABLE. The caller gets every answer of the API unchanged. The handler never repeats a call.</para>
/// <para>Cancelling ends the wait and gives the permits back. A <c>spacing</c> rule keeps calls an interval apart, counted from when they are
/// sent. A place of a <c>concurrency</c> rule is held until the headers of the answer have come.</para>
/// <para>Only this process holds back its calls. To slow down others that use the throttle, it borrows the permits that refill during the pause, and
/// they come back at its end. It borrows nothing from a quota, a balance, or a limit with a lockout.</para>
/// </remarks>
public sealed class ThrottleHandler : DelegatingHandler
{
    private readonly IThrottle _throttle;
    private readonly ThrottleHandlerOptions _options;
    private readonly Holds _holds;
    private readonly MonotonicClock _clock;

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
    }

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
            if (await WaitForHoldAsync(api, deadline, cancellationToken).ConfigureAwait(false) is > 0 and var left)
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
        var wait = Ticks.ToTimeSpan(Math.Max(0, deadline - _clock.Now));
        await using var permit = await _throttle.PermitAsync(asked with { MaxWait = wait }, _options.TimeProvider, cancellationToken).ConfigureAwait(false);
        if (!permit.Decision.IsAllowed)
        {
            return Refuse(request, ApiProblem.Refused(permit.Decision));
        }

        // The API may have refused another call in the meantime. Disposing the permit then gives this call's permits back.
        if (_holds.LeftOf(api, _clock.Now) > 0)
        {
            return null;
        }

        await using var lease = HeldLease.Of(_throttle, permit.Decision, _options.TimeProvider);
        switch (await permit.StartAsync(cancellationToken).ConfigureAwait(false))
        {
            case PermitOutcome.Started:
                var answer = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
                await HeedAsync(answer, api, asked).ConfigureAwait(false);
                return answer;
            case PermitOutcome.Expired:
                return null;
            default:
                return Refuse(request, ApiProblem.Unavailable(Failure.Of(FailureReason.Internal)));
        }
    }

    /// <summary>Waits until the API may be called again.</summary>
    /// <returns>Zero when the API may be called; otherwise the remaining time, which is longer than the caller waits.</returns>
    private async ValueTask<long> WaitForHoldAsync(string api, long deadline, CancellationToken cancellationToken)
    {
        // The time may have been extended during the wait.
        while (_clock.Now is var now && _holds.LeftOf(api, now) is > 0 and var left)
        {
            if (Ticks.Add(now, left) > deadline)
            {
                return left;
            }

            await GrantedWait.UntilAsync(_options.TimeProvider, _clock, Ticks.Add(now, left), cancellationToken).ConfigureAwait(false);
        }

        return 0;
    }

    /// <summary>Holds back further calls as a refusal demands.</summary>
    private async ValueTask HeedAsync(HttpResponseMessage answer, string api, ThrottleRequest asked)
    {
        if (_options.RetryAfter(answer) is { } own)
        {
            await HoldAsync(api, asked, own).ConfigureAwait(false);
        }
        else if (IsRefusal(answer))
        {
            if (RefusalWait.Of(answer, _options.TimeProvider) is { } wait)
            {
                await HoldAsync(api, asked, wait).ConfigureAwait(false);
            }
            else if (answer.StatusCode == HttpStatusCode.TooManyRequests)
            {
                // Without a time, the quota may not be used up, so the buckets keep their permits. A gRPC status without a time holds back
                // nothing: RESOURCE_EXHAUSTED is also the answer to a message that is too long.
                Hold(api, _options.DefaultHold);
            }
        }
    }

    private static bool IsRefusal(HttpResponseMessage answer) =>
        answer.StatusCode is HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable
        || RefusalWait.GrpcStatusOf(answer) is GrpcAnswer.ResourceExhausted or GrpcAnswer.Unavailable;

    private async ValueTask HoldAsync(string api, ThrottleRequest asked, TimeSpan wait)
    {
        if (Hold(api, wait) is > 0 and var ticks)
        {
            await new SharedPause(_throttle, asked, ticks).BeginAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Holds further calls back, where there is something to hold them for.</summary>
    /// <returns>The length of the pause in ticks; 0 or less for none.</returns>
    private long Hold(string api, TimeSpan wait)
    {
        var ticks = Math.Min(wait.Ticks, _options.MaxHold.Ticks);
        if (ticks > 0)
        {
            var now = _clock.Now;
            _holds.Hold(api, now, Ticks.Add(now, ticks));
        }

        return ticks;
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
