using System.Text.RegularExpressions;
using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.RuleFiles;

/// <summary>The rules that the documents show can be pasted into a file.</summary>
public sealed partial class DocumentedRulesTests
{
    public static TheoryData<string, string> Blocks()
    {
        var blocks = new TheoryData<string, string>();
        foreach (var path in Document.OfToday())
        {
            foreach (Match block in YamlBlock().Matches(Document.Read(path)))
            {
                if (block.Groups[1].Value.Contains("algorithm:", StringComparison.Ordinal))
                {
                    blocks.Add(path, block.Groups[1].Value);
                }
            }
        }

        return blocks;
    }

    [Theory]
    [MemberData(nameof(Blocks))]
    public void Block_OfRules_CanBePasted(string document, string text)
    {
        const string head = "version: 1\nrules:\n";
        var file = text.StartsWith("version:", StringComparison.Ordinal) ? text
            : text.TrimStart().StartsWith('-') ? head + text
            : $"{head}  - id: {Path.GetFileNameWithoutExtension(document).ToLowerInvariant()}\n    {text.TrimEnd().ReplaceLineEndings("\n    ")}\n";

        var rules = RuleFileReader.Read(file);

        Assert.NotEmpty(rules);
        Assert.Empty(rules.SelectMany(RuleWarnings.MistakesOf));
    }

    [Theory]
    [InlineData("samples/rules.yaml")]
    [InlineData("samples/per-ip.yaml")]
    [InlineData("samples/Aspire/AppHost/rules.yaml")]
    public void Sample_OfRules_HasNoWarning(string path) => Assert.Empty(RuleWarnings.Of(RuleFileReader.Read(Document.Read(path))));

    [GeneratedRegex("```yaml\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex YamlBlock();
}
