using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core.Time;
using Throttle.Server.Access;
using Throttle.Server.Clocks;
using Throttle.Server.Replay;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Cli;

/// <summary>A leap second is the last instant of its minute.</summary>
public sealed class LeapSecondTests
{
    private const string Iso = "2016-12-31T23:59:60Z";

    private static readonly DateTimeOffset EndOfYear = new DateTimeOffset(2017, 1, 1, 0, 0, 0, TimeSpan.Zero).AddTicks(-1);

    [Theory]
    [InlineData(Iso)]
    [InlineData("2016-12-31T23:59:60.5Z")]
    [InlineData("2017-01-01T05:29:60+05:30")]
    [InlineData("2016-12-31 23:59:60,250")]
    [InlineData("31/Dec/2016:23:59:60 +0000")]
    [InlineData("01/Jan/2017:05:44:60 +0545")]
    [InlineData("31/Dec/2016:23:59:60.123")]
    [InlineData("Sat, 31 Dec 2016 23:59:60 GMT")]
    [InlineData("2016/12/31 11:59:60 PM")]
    [InlineData("20161231T235960Z")]
    [InlineData("20161231235960")]
    public void RecordedTime_WithALeapSecond_IsRead(string text) => Assert.Equal((true, EndOfYear.UtcTicks), (RecordedTime.TryParse(text, out var at), at));

    [Theory]
    [InlineData("2016-12-31T23:59:61Z")]
    [InlineData("2016-12-31T23:58:60Z")]
    [InlineData("31/Dec/2016:14:60")]
    [InlineData("31/Dec/2016:14:60:00 +0000")]
    public void RecordedTime_WithAnotherSixty_IsRefused(string text) => Assert.False(RecordedTime.TryParse(text, out _));

    [Theory]
    [InlineData("192.0.2.1 - - [31/Dec/2016:23:59:60 +0000] \"GET / HTTP/1.1\" 200 5")]
    [InlineData($$$"""{"at":"{{{Iso}}}","attributes":{}}""")]
    [InlineData("""{"date":"2016-12-31","time":"23:59:60","c-ip":"192.0.2.1"}""")]
    public void LogLine_WithALeapSecond_IsRead(string text)
    {
        var line = Encoding.UTF8.GetBytes(text);

        Assert.Equal(EndOfYear.UtcTicks, new ReplayFormats(new()).Guess(line)?.Read(line).At);
    }

    [Fact]
    public void SettingsAndFiles_WithALeapSecond_AreRead()
    {
        Assert.Equal((true, EndOfYear), (ClockStart.TryParse(Iso, out var start), start?.Instant));
        Assert.Equal(EndOfYear, RuleFileReader.ReadOverride($"{{ limit: {{ algorithm: block }}, until: '{Iso}' }}", "r", "k", "me").Until);
    }

    [Theory]
    [InlineData(Iso)]
    [InlineData("2017-01-01T05:29:60+05:30")]
    public async Task TokenFile_WithALeapSecond_IsRead(string until)
    {
        using var folder = new TempFolder();
        var path = folder.PathOf("tokens.json");
        await CommandRun.RunAsync("tokens", "create", "a", "--file", path, "--scope", "admin");
        var file = JsonNode.Parse(await File.ReadAllTextAsync(path, CancellationToken.None))!;
        file["tokens"]![0]!["until"] = until;

        var list = await TokenList.ReadAsync(folder.Write("edited.json", file.ToJsonString()), mayBeMissing: false, CancellationToken.None);

        Assert.Equal(EndOfYear, list.Tokens[0].Until);
    }

    [Theory]
    [InlineData("Sat, 31 Dec 2016 23:59:60 GMT")]
    [InlineData("Saturday, 31-Dec-16 23:59:60 GMT")]
    [InlineData("Sat Dec 31 23:59:60 2016")]
    public void RetryAfter_WithALeapSecond_IsRead(string date)
    {
        using var answer = new HttpResponseMessage(HttpStatusCode.TooManyRequests);
        answer.Headers.TryAddWithoutValidation("Retry-After", date);

        Assert.Equal(TimeSpan.FromMinutes(1), RefusalWait.Of(answer, new VirtualTimeProvider(EndOfYear.AddMinutes(-1))));
    }

    [Fact]
    public async Task HttpBody_WithALeapSecond_IsRead()
    {
        await using var node = await TestNode.StartAsync(null);
        using var http = new HttpClient();

        using var answer = await http.PostAsJsonAsync(new Uri($"{node.Addresses[0]}/v1/return"), new { attributes = new { user = "a" }, at = Iso });

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }
}
