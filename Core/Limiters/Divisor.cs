namespace Throttle.Core.Limiters;

/// <summary>Divides exactly by a fixed positive number. It multiplies instead, which is several times faster on many processors.</summary>
internal readonly struct Divisor(long value)
{
    private readonly long _value = value;
    private readonly ulong _reciprocal = ulong.MaxValue / (ulong)value;

    /// <summary>Returns the quotient of a number that is not negative, rounded down.</summary>
    public long Divide(long dividend)
    {
        unchecked
        {
            // The reciprocal is at most 1 too small, and the dividend is below 2^63. So the estimate is at most 1 too small.
            var estimate = (long)Math.BigMul((ulong)dividend, _reciprocal, out _);
            var rest = dividend - (estimate * _value);
            return rest >= _value ? estimate + 1 : estimate;
        }
    }
}
