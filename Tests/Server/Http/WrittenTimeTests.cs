using System.Text;
using Throttle.Core.Time;
using Throttle.Server.Access;
using Throttle.Server.Clocks;
using Throttle.Server.Replay;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.Http;

public sealed class WrittenTimeTests
{
    private static readonly DateTimeOffset Evening = TestNode.Start.AddHours(18);

    [Theory]
    [InlineData("2026-01-01 18:00:00Z")]
    [InlineData("2026-01-01 18:00 UTC")]
    [InlineData("2026-01-01 19:00:00+01")]
    [InlineData("2026-01-01 12:30:00 -0530")]
    [InlineData("2026-01-01 18:00:00.000000099+00:00")]
    public async Task Time_WithASpace_IsTheSameInstantEverywhere(string text)
    {
        await using var node = await TestNode.StartAsync();

        using var set = await node.SendAsync(
            HttpMethod.Put, "/v1/overrides/per-client/a", $$"""{"limit":{"algorithm":"block"},"until":"{{text}}"}""");
        var moved = await node.AskAsync($$"""{"to":"{{text}}"}""", "/v1/clock");

        Assert.Contains("\"until\":\"2026-01-01T18:00:00Z\"", await set.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Contains("\"utc\":\"2026-01-01T18:00:00Z\"", moved.Body, StringComparison.Ordinal);
        Assert.Equal((true, Evening), (ClockStart.TryParse(text, out var start), start?.Instant));
        Assert.Equal((true, Evening.UtcTicks), (RecordedTime.TryParse(text, out var at), at));
        Assert.Equal(Evening, ReadToken($"'scopes':'ask','until':'{text}'").Until);
    }

    [Theory]
    [InlineData("2026-01-01 18:00:00")]
    [InlineData("2026-02-30 18:00:00Z")]
    [InlineData("2026-01-01 18:00:00 CET")]
    [InlineData("2026-01-01 18:00:00+15:00")]
    [InlineData("2026-01-01 18:00.5Z")]
    public void Time_AmbiguousOrImpossible_IsRefused(string text) => Assert.False(InstantText.TryParse(text, out _));

    [Theory]
    [InlineData("'scopes':'raed'", "tokens[0].scopes", "ask, refund, read, edit or admin")]
    [InlineData("'scopes':['ask']", "tokens[0].scopes", "ask, refund, read, edit or admin")]
    [InlineData("'scopes':'ask','until':'soon'", "tokens[0].until", "2026-01-01T18:00:00Z")]
    [InlineData("'scopes':'ask','until':5", "tokens[0].until", "2026-01-01T18:00:00Z")]
    [InlineData("'scopes':'ask','rules':'a'", "tokens[0].rules", "list of rule ids")]
    [InlineData("'scopes':'ask','untill':5", "tokens[0].untill", "rules and until")]
    public void TokenFile_WithAFaultyField_NamesItAndItsValues(string fields, string field, string allowed)
    {
        var message = Assert.Throws<IOException>(() => ReadToken(fields)).Message;

        Assert.Contains($"{field} in line 1", message, StringComparison.Ordinal);
        Assert.Contains(allowed, message, StringComparison.Ordinal);
    }

    private static AccessToken ReadToken(string fields)
    {
        var json = $"{{'tokens':[{{'name':'a','hash':'{AccessToken.HashOf("a")}',{fields}}}]}}".Replace('\'', '"');
        return Assert.Single(TokenList.Parse("tokens.json", RuleFileContent.Of(Encoding.UTF8.GetBytes(json))).Tokens);
    }
}
