using System.Text;

namespace Throttle.Core.Fields;

/// <summary>Validates the names of attributes in rules.</summary>
internal static class AttributeName
{
    /// <summary>The longest name, in characters.</summary>
    public const int MaxLength = 100;

    /// <summary>Returns the fault of a name, as the second half of a sentence, or null.</summary>
    public static string? FaultOf(string? name)
    {
        if (string.IsNullOrEmpty(name))
        {
            return "is empty";
        }

        if (name.Length > MaxLength)
        {
            return $"has {name.Length} characters; use 1 to {MaxLength}";
        }

        return name.EnumerateRunes().Any(rune => rune == Rune.ReplacementChar || Rune.IsControl(rune))
            || string.IsNullOrWhiteSpace(name)
            ? "holds characters that cannot be printed"
            : null;
    }
}
