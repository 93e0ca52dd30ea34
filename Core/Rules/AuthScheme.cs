using System.Text;

namespace Throttle.Core.Rules;

/// <summary>The scheme at the start of credentials. Backends accept it in any case and with any blanks after it.</summary>
internal static class AuthScheme
{
    private const string Bearer = "Bearer ";
    private const string Basic = "Basic ";
    private const string Blanks = " \t";

    /// <summary>Whether an attribute holds the header <c>Authorization</c>.</summary>
    public static bool IsIn(string attribute) => Ascii.EqualsIgnoreCase(attribute, "authorization");

    /// <summary>Spells a leading scheme as <c>Bearer</c> or <c>Basic</c> with one blank. That spelling allocates nothing.</summary>
    public static string Respell(string value)
    {
        if (StartsWith(value, Bearer))
        {
            return Respell(value, Bearer);
        }

        return StartsWith(value, Basic) ? Respell(value, Basic) : value;
    }

    /// <summary>Returns the result of <see cref="Respell(string)"/>; null if that is the value itself.</summary>
    public static string? FindAlias(string value)
    {
        var normal = Respell(value);
        return normal == value ? null : normal;
    }

    /// <summary>Leaves one blank after a leading scheme, which keeps its case.</summary>
    public static string WithOneBlank(string value)
    {
        if (FindAlias(value) is not { } normal)
        {
            return value;
        }

        var blank = normal.IndexOf(' ', StringComparison.Ordinal);
        return string.Concat(value.AsSpan(0, blank), normal.AsSpan(blank));
    }

    /// <summary>Returns the token after a leading <c>Bearer</c>, or else the whole value.</summary>
    public static ReadOnlySpan<char> WithoutBearer(string value) => StartsWith(value, Bearer) ? After(value, Bearer) : value;

    private static bool StartsWith(string value, string scheme)
    {
        var name = scheme.AsSpan()[..^1];
        var hasBlank = value.Length > name.Length && value[name.Length] is ' ' or '\t';
        return hasBlank && Ascii.EqualsIgnoreCase(value.AsSpan(0, name.Length), name);
    }

    private static ReadOnlySpan<char> After(string value, string scheme) => value.AsSpan(scheme.Length).TrimStart(Blanks);

    private static string Respell(string value, string scheme)
    {
        var credentials = After(value, scheme);
        var isNormal = value.Length == scheme.Length + credentials.Length && value.StartsWith(scheme, StringComparison.Ordinal);
        return isNormal ? value : string.Concat(scheme, credentials);
    }
}
