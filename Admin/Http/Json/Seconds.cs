using Throttle.Core.Time;

namespace Throttle.Server.Http;

/// <summary>Converts times to the form of the bodies: decimal seconds, exact to 100 ns.</summary>
internal static class Seconds
{
    /// <summary>Converts a duration; null for one that never ends.</summary>
    public static decimal? Of(long ticks) => ticks == Ticks.Never ? null : Ticks.ToSeconds(ticks);

    /// <summary>Converts an instant to seconds since 1970.</summary>
    public static decimal Of(DateTimeOffset instant) => Ticks.ToUnixSeconds(instant.UtcTicks);
}
