using Throttle.Cli.Nodes;
using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Cli.RuleEditing;

/// <summary>Asks a node which of its overrides would rest after an edit.</summary>
/// <remarks>A failure yields no warnings, and must not stop the edit: an older node has no preview, and a token may not read.</remarks>
internal static class OverrideWarnings
{
    /// <summary>Returns the lines for a replacement of all rules.</summary>
    public static async Task<List<string>> OfEditAsync(NodeClient node, IReadOnlyList<Rule> rules, CancellationToken cancellationToken)
    {
        try
        {
            var answer = await node.PreviewRulesAsync(RuleFileWriter.Write(rules), cancellationToken).ConfigureAwait(false);
            var effects = NodeAnswer.Read<Preview>(answer.GetRawText()).Effects ?? [];
            var resting = effects.Where(effect => effect.Code == StateEffects.OverridesRest);
            return [.. resting.Select(effect => Tables.Printable($"warning: {effect.Rule}: {effect.Message}"))];
        }
        catch (CliException)
        {
            return [];
        }
    }

    /// <summary>Returns the lines for a rollback to a version, with the warnings about its rules.</summary>
    public static async Task<List<string>> OfRollbackAsync(NodeClient node, long version, CancellationToken cancellationToken)
    {
        try
        {
            var rules = await node.GetRulesAsync($"{version}", cancellationToken).ConfigureAwait(false);
            var resting = await OfEditAsync(node, rules, cancellationToken).ConfigureAwait(false);
            return [.. RuleWarnings.Of(rules).Select(warning => $"warning: {warning}"), .. resting];
        }
        catch (CliException)
        {
            return [];
        }
    }

    private sealed record Preview(IReadOnlyList<StateEffect>? Effects = null);
}
