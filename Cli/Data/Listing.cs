namespace Throttle.Cli.Data;

/// <summary>Writes a long list while its pages arrive.</summary>
internal static class Listing
{
    /// <summary>Writes JSON values as an array, one on each line.</summary>
    public static Task WriteJsonAsync(Terminal terminal, IAsyncEnumerable<string> values) => WriteAsync(terminal, values, "[", ",", "\n]");

    public static async Task WriteAsync(Terminal terminal, IAsyncEnumerable<string> lines, string head, string separator, string end)
    {
        // Nothing is written before the server has answered.
        var isFirst = true;
        await foreach (var line in lines.ConfigureAwait(false))
        {
            terminal.Output.Write($"{(isFirst ? head : separator)}\n{line}");
            isFirst = false;
        }

        terminal.Output.Write($"{(isFirst ? head : "")}{end}\n");
    }
}
