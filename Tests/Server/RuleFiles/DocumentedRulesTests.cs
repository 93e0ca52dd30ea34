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

    public static TheoryData<string> Samples() =>
    [
        .. from path in Repository.ListFiles()
           where path.Split('/')[0] is "samples" or "deploy" && Path.GetExtension(path) is ".yaml"
           where RuleFileStart().IsMatch(Document.Read(path))
           select path,
    ];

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
        Assert.Empty(RuleWarnings.Of(rules));
    }

    [Theory]
    [MemberData(nameof(Samples))]
    public void Sample_OfRules_HasNoWarning(string path) => Assert.Empty(RuleWarnings.Of(RuleFileReader.Read(Document.Read(path))));

    /// <summary>Without <c>deliver</c>, no warning can tell these work queues from queues that pace requests.</summary>
    [Fact]
    public void Queue_InTheCodeOfAnExample_AppliesOnlyByName()
    {
        var programs = Repository.ListFiles().Where(path => path.Split('/')[0] is "samples" && Path.GetExtension(path) is ".cs");
        var queues = Document.OfToday().Concat(programs).SelectMany(path => QueueInCode().Matches(Document.Read(path))).ToList();

        Assert.NotEmpty(queues);
        Assert.All(queues, queue => Assert.Contains("OnlyByName = true", queue.Value, StringComparison.Ordinal));
    }

    [GeneratedRegex(@"(LimitBy\.Queue\(|new Rule\b[^;]*new QueueSpec\()[^;]*")]
    private static partial Regex QueueInCode();

    [GeneratedRegex("^version: 1$", RegexOptions.Multiline)]
    private static partial Regex RuleFileStart();

    [GeneratedRegex("```yaml\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex YamlBlock();
}
