using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Throttle.Core.Time;

namespace Throttle.Server.Http;

/// <summary><c>GET</c> and <c>POST /v1/clock</c>, for a server with a virtual clock.</summary>
internal sealed class ClockEndpoint(VirtualTimeProvider clock)
{
    /// <summary>Shows the time of the virtual clock</summary>
    /// <remarks>The endpoint exists only on a server with a virtual clock.</remarks>
    public Ok<Bodies.ClockAnswer> Show()
    {
        var now = clock.GetUtcNow();
        return TypedResults.Ok(new Bodies.ClockAnswer(Seconds.Of(now), now.UtcDateTime));
    }

    /// <summary>Moves the virtual clock forward</summary>
    /// <remarks>Use either advance or to. The answer is sent after everything that was due in this time has happened.</remarks>
    public async Task<Ok<Bodies.ClockAnswer>> MoveAsync(Body<Bodies.ClockMove> body)
    {
        var (advance, to) = body.Value;
        if (advance is null == to is null)
        {
            throw new ApiProblemException(new ApiProblem(
                400, "missing-field", """Use either advance or to: {"advance":"1.5s"} or {"to":"2026-01-01T00:00:00Z"}.""")
            {
                Field = "advance",
            });
        }

        try
        {
            if (to is { } instant)
            {
                clock.AdvanceTo(instant);
            }
            else
            {
                clock.Advance(advance ?? TimeSpan.Zero);
            }
        }
        catch (ArgumentOutOfRangeException e) when (e.ParamName is "instant" or "duration")
        {
            var now = $"{clock.GetUtcNow().UtcDateTime:O}";
            throw new ApiProblemException(to is { } past
                ? ApiProblem.InvalidField("to", $"{past.UtcDateTime:O}", $"{now}, the clock's current time, or later; the clock cannot go back")
                : ApiProblem.InvalidField("advance", $"{advance}", $"a duration that ends by the year 9999; the clock stands at {now}"));
        }

        // Continuations that came due run on other threads. Let those that are ready run first.
        await Task.Yield();
        return Show();
    }
}
