using Throttle.Cli.Nodes;

namespace Throttle.Cli.Overrides;

/// <summary>Removes one override. If the key has a stored plan, it says which layer is gone and which applies now.</summary>
internal sealed class OverrideRemoval(Terminal terminal, NodeClient node, string rule, string key)
{
    private string? _readError;

    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string? reason, CancellationToken cancellationToken)
    {
        var before = await ReadAsync(cancellationToken).ConfigureAwait(false);
        if (!await node.RemoveOverrideAsync(rule, key, reason, cancellationToken).ConfigureAwait(false))
        {
            terminal.Output.WriteLine("There was no such override.");
            return ExitCodes.No;
        }

        string[] lines = ["The override is removed."];
        if (before is { HasStoredPlan: true })
        {
            var after = await ReadAsync(cancellationToken).ConfigureAwait(false);
            lines = _readError is null ? Describe(before, after) : lines;
        }

        foreach (var line in lines)
        {
            terminal.Output.WriteLine(Tables.Printable(line));
        }

        if (_readError is not null)
        {
            terminal.Error.WriteLine($"warning: The override could not be read, so it may have been a stored plan. {_readError}");
        }

        return ExitCodes.Success;
    }

    /// <summary>Describes a removal by the overrides that the node showed for the key before and after it.</summary>
    internal static string[] Describe(NodeOverride before, NodeOverride? after)
    {
        // The top layer can end between the first read and the removal, so the layers that are left tell which one was removed.
        var layers = before.Layers();
        var left = after?.Key == before.Key ? after.Layers().Length : 0;
        var index = Math.Max(0, layers.Length - left - 1);
        var isPlan = index > 0 || before.Plan is not null;
        var removed = isPlan ? $"stored {layers[index]}" : layers[index];
        return [$"Removed from '{before.Key}': {removed}", $"It now has: {Present()}"];

        string Present()
        {
            var mark = after?.Resting is null ? "" : "(resting) ";
            if (index + 1 < layers.Length)
            {
                return mark + string.Join(", then ", layers.Skip(index + 1));
            }

            // Another node can show the removed override for a second more.
            if (after is null || after.Key == before.Key)
            {
                return $"no override, so rule '{before.Rule}' applies";
            }

            return $"{mark}{after.Limit}, from the override '{after.Key}'";
        }
    }

    /// <summary>A failure does not stop the removal, because a token may be allowed to edit but not to read.</summary>
    private async Task<NodeOverride?> ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            var body = await node.FindOverrideAsync(rule, key, cancellationToken).ConfigureAwait(false);
            return body is null ? null : NodeAnswer.Read<NodeOverride>(body);
        }
        catch (CliException e)
        {
            _readError = e.Message;
            return null;
        }
    }
}
