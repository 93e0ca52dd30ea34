using Throttle.Core.Rules;
using Throttle.Server.Hosting;
using Throttle.Server.RuleFiles;

namespace Throttle.Cli;

/// <summary>Rules out of files.</summary>
internal static class RuleLoading
{
    /// <summary>The rules of a file, or of standard input for <c>-</c>. Warnings go to standard error.</summary>
    /// <exception cref="CliException">The file cannot be read, or is faulty; the message has a line for each fault.</exception>
    public static RuleSet Load(Terminal terminal, string path)
    {
        var text = terminal.ReadText(path);
        try
        {
            var rules = new RuleSet(RuleFileReader.Read(text));
            foreach (var warning in RuleWarnings.Of(rules.Rules))
            {
                terminal.Error.WriteLine($"warning: {warning}");
            }

            return rules;
        }
        catch (InvalidRulesException e)
        {
            throw new CliException(Errors.OfFile(path, e.Faults));
        }
    }
}
