using System.Globalization;

namespace Throttle.Core.Rules;

/// <summary>A part of a cost that comes from an attribute: its value times a factor.</summary>
/// <param name="Factor">0 to <see cref="Limiters.Limits.MaxPermits"/>.</param>
/// <param name="Attribute">The attribute. Its value must be a whole number.</param>
public readonly record struct CostTerm(long Factor, string Attribute)
{
    /// <summary><c>output</c> or <c>6 * output</c>.</summary>
    public override string ToString() => Factor == 1 ? Attribute : string.Create(CultureInfo.InvariantCulture, $"{Factor} * {Attribute}");
}
