using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Cli.OldNames;

public sealed class OldRuleNameTests
{
    private const string Head = """
        version: 1
        rules:
          - id: shared # for all regions
            limit: { algorithm: token-bucket, capacity: 20, refill: 10/s }

        """;

    [Theory]
    [InlineData("on-change: keep", "on-change: carry-over")]
    [InlineData("replicate: true", "across-regions: true")]
    [InlineData("replicate: false", "across-regions: false")]
    public void Read_AnOldName_IsTheNewOne(string old, string current) => Assert.Equal(Read(current), Read(old));

    [Fact]
    public void Read_AnAttributeWithAnOldName_KeepsIt() => Assert.Equal("replicate", Read("match: { replicate: keep }").Match[0].Attribute);

    [Theory]
    [InlineData("replicate: true\n    across-regions: false")]
    [InlineData("replicate: maybe")]
    public void Read_AFaultOfAnOldField_NamesTheNewOne(string fields) =>
        Assert.Contains("'across-regions'", Assert.Throws<InvalidRulesException>(() => Read(fields)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Edit_OfAFileWithOldNames_KeepsItsComments(bool isShared)
    {
        const string Fields = "replicate: true\n    on-change: keep";
        var rule = Read(Fields) with { AcrossRegions = isShared, OnChange = OnChange.Reset };

        var edited = RuleFileEdit.Apply($"{Head}    {Fields}\n", [rule]);

        Assert.Contains("# for all regions", edited, StringComparison.Ordinal);
        Assert.Equal([rule], RuleFileReader.Read(edited!));
    }

    private static Rule Read(string fields) => RuleFileReader.Read($"{Head}    {fields}\n")[0];
}
