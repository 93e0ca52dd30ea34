using System.ComponentModel;

namespace Throttle.Server.Hosting;

/// <summary>Extracts readable messages from exceptions.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Errors
{
    /// <summary>Returns the message without the parameter name that the runtime appends.</summary>
    public static string WithoutParameter(ArgumentException e)
    {
        var text = FirstLine(e);
        var tail = text.IndexOf(" (Parameter '", StringComparison.Ordinal);
        return tail < 0 ? text : text[..tail];
    }

    /// <summary>Returns the first line of the message.</summary>
    public static string FirstLine(Exception e)
    {
        ArgumentNullException.ThrowIfNull(e);
        var end = e.Message.AsSpan().IndexOfAny('\r', '\n');
        return end < 0 ? e.Message : e.Message[..end];
    }

    /// <summary>Describes the faults of a file: a line with their number, and one line for each fault.</summary>
    public static string OfFile<T>(string path, IReadOnlyList<T> faults)
    {
        ArgumentNullException.ThrowIfNull(faults);
        return string.Join(Environment.NewLine, [$"'{path}' has {(faults.Count == 1 ? "1 fault" : $"{faults.Count} faults")}:", .. faults.Select(fault => $"  {fault}")]);
    }
}
