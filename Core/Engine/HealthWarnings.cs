namespace Throttle.Core.Engine;

/// <summary>Combines the parts of a process's health.</summary>
internal static class HealthWarnings
{
    /// <summary>Returns all warnings as one text; null if there is none.</summary>
    public static string? JoinWarnings(this IEnumerable<IHealthWarning> parts, params ReadOnlySpan<string?> further)
    {
        string?[] all = [.. parts.Select(part => part.Warning), .. further];
        var text = string.Join(' ', all.OfType<string>());
        return text.Length > 0 ? text : null;
    }

    /// <summary>Returns the first fault; null if there is none.</summary>
    public static string? FindFault(this IEnumerable<IHealthWarning> parts) =>
        parts.Select(part => part.Fault).OfType<string>().FirstOrDefault();
}
