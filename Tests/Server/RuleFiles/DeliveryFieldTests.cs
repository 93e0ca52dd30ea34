using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.RuleFiles;

public sealed class DeliveryFieldTests
{
    private const string Limit = "limit: { algorithm: gcra, rate: 1/s, burst: 1 }";
    private const string Counted = "counts-against: total";

    [Theory]
    [InlineData("concurrency: 1", Limit)]
    [InlineData("concurrency: 1000", Limit)]
    [InlineData("retention: 1m", Limit)]
    [InlineData("retention: 400d", Limit)]
    [InlineData(Counted, $"key: [tenant], {Limit}")]
    [InlineData(Counted, $"match: {{ path: /mail }}, {Limit}")]
    public void Read_ValidField_IsAccepted(string deliver, string total) => Assert.Equal(2, Read(deliver, total).Count);

    [Theory]
    [InlineData("concurrency: 0", Limit, "1 to 1000")]
    [InlineData("concurrency: 1001", Limit, "1 to 1000")]
    [InlineData("retention: 59s", Limit, "1m to 400d")]
    [InlineData("retention: 401d", Limit, "1m to 400d")]
    [InlineData("counts-against: totl", Limit, "'total' is similar")]
    [InlineData("counts-against: mail", Limit, "itself")]
    [InlineData(Counted, $"key: [tenant, ip], {Limit}", ": ip;")]
    [InlineData(Counted, $"cost: bytes, {Limit}", ": bytes;")]
    [InlineData(Counted, "limit: { by: plan, default: { algorithm: block }, pro: { algorithm: unlimited } }", ": plan;")]
    public void Read_InvalidField_NamesTheFix(string deliver, string total, string expected)
    {
        var fault = Assert.Single(Assert.Throws<InvalidRulesException>(() => Read(deliver, total)).Faults);

        Assert.Equal($"rules[0].deliver.{deliver.Split(':')[0]}", fault.Path);
        Assert.Contains(expected, fault.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Counted, Limit, true)]
    [InlineData(Counted, $"only-by-name: true, {Limit}", false)]
    [InlineData(Counted, $"match: {{ path: /mail }}, {Limit}", false)]
    [InlineData("paused: true", Limit, false)]
    public void CountedRule_ThatMatchesEveryRequest_GetsAWarning(string deliver, string total, bool warns) =>
        Assert.Equal(warns, RuleWarnings.Of(Read(deliver, total)).Any(warning => warning.Rule == "total"));

    [Fact]
    public void CountedRule_CanBeRenamedButNotRemoved()
    {
        var set = new RuleSet(Read(Counted, Limit));

        Assert.Equal("sum", new RuleSet(set.Renamed(1, "sum")).Rules[0].Deliver!.CountsAgainst);
        Assert.Throws<InvalidRulesException>(() => new RuleSet([set.Rules[0]]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Fields_InEachCombination_AreKeptAndResetNoBucket(bool isOnlyByName)
    {
        string[] fields = ["concurrency: 7", "paused: true", "retention: 2d", Counted];
        var plain = Read("attempts: 2", Limit)[0] with { OnlyByName = isOnlyByName };
        for (var bits = 0; bits < 1 << fields.Length; bits++)
        {
            var chosen = fields.Where((_, i) => (bits & (1 << i)) != 0).Append("attempts: 2");
            var rule = Read(string.Join(", ", chosen), Limit)[0] with { OnlyByName = isOnlyByName };
            var (numbers, texts) = RuleFields.Pack(rule);

            Assert.Equal(rule, RuleFields.Unpack(rule.Id, numbers, texts));
            Assert.Equal(rule, RuleFileReader.ReadRule(RuleFields.ToJson(rule).ToJsonString(), rule.Id));
            Assert.Equal(bits == 0 && !isOnlyByName, numbers.SequenceEqual(RuleFields.PackWithoutExtensions(rule).Numbers));
            Assert.Equal(default, RuleMarks.OfEdit(plain, rule));
        }
    }

    [Fact]
    public async Task Rule_InTheYamlOfTheConsolesEditor_HasAllFields()
    {
        var file = FileOf($"concurrency: 7, paused: true, retention: 2d, {Counted}", Limit);
        await using var node = await TestNode.StartAsync(file);
        node.Client.DefaultRequestHeaders.Accept.ParseAdd("application/yaml");

        var yaml = await node.Client.GetStringAsync("/v1/rules/mail");

        Assert.Equal(RuleFileReader.Read(file)[0], RuleFileReader.ReadRule(yaml, "mail"));
    }

    private static IReadOnlyList<Rule> Read(string deliver, string total) => RuleFileReader.Read(FileOf(deliver, total));

    private static string FileOf(string deliver, string total) => $$"""
        version: 1
        rules:
          - id: mail
            key: [tenant, user]
            limit: { algorithm: queue, capacity: 1, drain: 1/s }
            on-change: reset
            deliver: { {{deliver}} }
          - { id: total, {{total}} }
        """;
}
