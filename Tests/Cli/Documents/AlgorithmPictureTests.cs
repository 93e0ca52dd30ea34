using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Throttle.Core.Limiters;

namespace Throttle.Tests.Cli.Documents;

/// <summary>Each picture in docs/algorithms.md is drawn from a replay of the sample traffic, under the rule above the picture.</summary>
public sealed partial class AlgorithmPictureTests
{
    private static readonly Dictionary<string, Match> Examples = Example()
        .Matches(Document.Read("docs/algorithms.md"))
        .ToDictionary(example => example.Groups["name"].Value, StringComparer.Ordinal);

    public static TheoryData<string> Pictures() => [.. Examples.Keys];

    [Fact]
    public void Algorithms_EachHasAPicture()
    {
        Assert.All(Algorithms.All, algorithm => Assert.Contains(algorithm.Name, Examples));
    }

    [Theory]
    [MemberData(nameof(Pictures))]
    public async Task Picture_OfARule_ShowsItsReplay(string name)
    {
        var example = Examples[name].Groups;
        var traffic = Document.Read("samples/bursts.jsonl");
        if (name is "queue")
        {
            // A queue delays only callers that are ready to wait.
            traffic = traffic.Replace("}}", """},"wait":"10s"}""", StringComparison.Ordinal);
        }

        var requests = await ReplayAsync(example["rule"].Value, traffic);

        var allowed = requests.Count(request => request.IsAllowed);
        Assert.StartsWith($"{allowed} of {requests.Length} requests pass", example["description"].Value, StringComparison.Ordinal);
        Document.Expect($"docs/images/{name}.svg", TrafficPicture.Draw(requests), "It does not show the replay of its rule.");
    }

    private static async Task<TrafficPicture.Request[]> ReplayAsync(string rule, string traffic)
    {
        using var folder = new TempFolder();
        var head = rule.StartsWith('-') ? "version: 1\nrules:\n" : "";
        var rules = folder.Write("rules.yaml", head + rule);
        var input = Encoding.UTF8.GetBytes(traffic);

        var run = await CommandRun.RunAsync(input, TimeProvider.System, "replay", "--strict", "--rules", rules, "--out", "-", "-");

        Assert.True(run.ExitCode == 0, run.Error);
        var requests = ParseLines(traffic);
        var answers = ParseLines(run.Output);
        Assert.Equal(requests.Length, answers.Length);
        return [.. requests.Zip(answers, ToRequest)];
    }

    private static JsonElement[] ParseLines(string text) =>
        [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line))];

    private static TrafficPicture.Request ToRequest(JsonElement request, JsonElement answer) => new(
        Second: request.GetProperty("at").GetInt32(),
        IsRound: request.GetProperty("attributes").GetProperty("user").ValueEquals("bob"),
        IsAllowed: answer.GetProperty("allowed").GetBoolean(),
        DelaySeconds: answer.GetProperty("delay").GetInt32());

    [GeneratedRegex(@"```yaml\n(?<rule>[^`]*)```\n\n!\[(?<description>[^\]]*)\]\(images/(?<name>[a-z-]+)\.svg\)")]
    private static partial Regex Example();
}
