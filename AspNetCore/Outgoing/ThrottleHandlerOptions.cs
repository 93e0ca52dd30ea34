using Throttle.Core;

namespace Throttle.AspNetCore.Outgoing;

/// <summary>The rules that a handler asks before a call, and how it treats refusals of the API.</summary>
public sealed class ThrottleHandlerOptions
{
    /// <summary>The longest that a call may be held back.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    /// <summary>
    /// Makes the request for a call; its wait is <see cref="MaxWait"/>. By default it asks all rules that match the attributes <c>host</c>, <c>method</c> and
    /// <c>path</c>; <c>call => new([]) { Rule = "github" }</c> asks one rule.
    /// </summary>
    public Func<HttpRequestMessage, ThrottleRequest> Ask { get; set; } = AttributesOf;

    /// <summary>
    /// Names the API of a call. A refusal holds back all calls to the same API. By default this is the host and port.
    /// </summary>
    public Func<HttpRequestMessage, string> Api { get; set; } = call => call.RequestUri?.Authority ?? "";

    /// <summary>The longest total wait of a call, for permits and after refusals; zero to <see cref="LongestWait"/>, 30 s by default. A call that would wait longer is refused at once.</summary>
    public TimeSpan MaxWait { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The longest time for which a refusal holds back further calls, zero to <see cref="LongestWait"/>; 1 h by default. Zero never holds back calls.</summary>
    public TimeSpan MaxHold { get; set; } = TimeSpan.FromHours(1);

    /// <summary>
    /// How long calls are held back after a 429 that does not say how long to wait, zero to <see cref="LongestWait"/>, and never longer than <see cref="MaxHold"/>;
    /// 1 s by default. It doubles with each further refusal in a row, up to a minute.
    /// </summary>
    public TimeSpan DefaultHold { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Whether a successful answer that shows nothing left, such as one with <c>X-RateLimit-Remaining: 0</c>, pauses calls until its reset time;
    /// false by default.
    /// </summary>
    public bool PausesWhenSpent { get; set; }

    /// <summary>
    /// Reads the wait from an answer of any status, for APIs with a form of their own. Null, the default result, uses the usual fields. Zero holds
    /// back nothing.
    /// </summary>
    public Func<HttpResponseMessage, TimeSpan?> RetryAfter { get; set; } = _ => null;

    /// <summary>The clock for waits; the system's by default. Use the clock of the throttle if it has another one.</summary>
    public TimeProvider TimeProvider { get; set; } = TimeProvider.System;

    /// <summary>Checks the options and returns a copy that cannot change.</summary>
    /// <exception cref="ArgumentException">Something is out of range.</exception>
    internal ThrottleHandlerOptions Checked()
    {
        CheckWait(MaxWait, nameof(MaxWait));
        CheckWait(MaxHold, nameof(MaxHold));
        CheckWait(DefaultHold, nameof(DefaultHold));
        ArgumentNullException.ThrowIfNull(RetryAfter);
        ArgumentNullException.ThrowIfNull(Ask);
        ArgumentNullException.ThrowIfNull(Api);
        ArgumentNullException.ThrowIfNull(TimeProvider);
        return (ThrottleHandlerOptions)MemberwiseClone();
    }

    private static void CheckWait(TimeSpan wait, string name)
    {
        if (wait < TimeSpan.Zero || wait > LongestWait)
        {
            throw new ArgumentException($"{name} is {wait}; use zero to {LongestWait}.");
        }
    }

    private static ThrottleRequest AttributesOf(HttpRequestMessage call) => new(
    [
        ("host", call.RequestUri?.Host ?? ""),
        ("method", call.Method.Method),
        ("path", call.RequestUri?.AbsolutePath ?? "/"),
    ]);
}
