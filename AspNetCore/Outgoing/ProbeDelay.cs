namespace Throttle.AspNetCore.Outgoing;

/// <summary>The time until a call probes an API that has named no certain wait. It doubles with each earlier refusal in a row.</summary>
internal static class ProbeDelay
{
    /// <summary>The longest pause on a guess.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan FirstOfUncertainUnit = TimeSpan.FromSeconds(15);

    /// <summary>Doubles a delay for each refusal, up to a bound. A first delay above the bound stays as it is.</summary>
    public static TimeSpan Grow(TimeSpan first, int refusals, TimeSpan bound)
    {
        var grown = (Int128)first.Ticks << Math.Clamp(refusals, 0, 32);
        return new(Math.Max(first.Ticks, (long)Int128.Min(grown, bound.Ticks)));
    }

    /// <summary>Returns the delay for a number that was read as seconds, but may be milliseconds.</summary>
    public static TimeSpan OfUncertainUnit(TimeSpan asSeconds, int refusals)
    {
        if (asSeconds <= Longest)
        {
            return asSeconds;
        }

        var least = Grow(FirstOfUncertainUnit, refusals, Longest);
        return new(Math.Clamp(asSeconds.Ticks / 1000, least.Ticks, Longest.Ticks));
    }
}
