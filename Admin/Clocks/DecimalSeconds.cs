using System.ComponentModel;
using System.Globalization;
using Throttle.Core.Time;

namespace Throttle.Server.Clocks;

/// <summary>Decimal seconds since 1970-01-01T00:00:00Z, exact to 100 ns. Further digits are cut off.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DecimalSeconds
{
    /// <summary>Converts the number to ticks, if it lies in the years 1 to 9999.</summary>
    public static bool TryParse(ReadOnlySpan<byte> number, out long at)
    {
        at = 0;
        if (!decimal.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds)
            || Math.Abs(seconds) > (decimal)Ticks.MaxInstant / Ticks.PerSecond)
        {
            return false;
        }

        var ticks = decimal.Floor(seconds * Ticks.PerSecond) + Ticks.UnixEpoch;
        if (ticks is < 0 or > Ticks.MaxInstant)
        {
            return false;
        }

        at = (long)ticks;
        return true;
    }
}
