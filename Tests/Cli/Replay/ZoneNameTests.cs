using System.Text;
using Throttle.Server.Replay;

namespace Throttle.Tests.Cli.Replay;

public sealed class ZoneNameTests
{
    private static readonly long Instant = new DateTime(2026, 5, 17, 10, 5, 3, DateTimeKind.Utc).Ticks;

    [Theory]
    [InlineData("$remote_addr", "10:05:03 UTC 192.0.2.1")]
    [InlineData("$remote_addr", "10:05:03.000 GMT 192.0.2.1")]
    [InlineData("$remote_addr", "10:05:03 Z 192.0.2.1")]
    [InlineData("$remote_addr", "10:05:03 utc 192.0.2.1")]
    [InlineData("$remote_addr", "12:05:03 GMT+0200 192.0.2.1")]
    [InlineData("$remote_addr", "12:05:03 +0200 CEST 192.0.2.1")]
    [InlineData("$remote_addr", "1:05:03 PM +03 192.0.2.1")]
    [InlineData("UTC $remote_addr", "10:05:03 UTC 192.0.2.1")]
    [InlineData("$request_method", "10:05:03 UTC POST")]
    [InlineData("$request_method", "10:05:03 +0000 GET")]
    [InlineData("$remote_user", "10:05:03 UTC ada")]
    [InlineData("$remote_user", "10:05:03 EST")]
    [InlineData("$level \"$http_user_agent\"", "10:05:03 CRIT \"a b\"")]
    [InlineData("$tz \"$http_user_agent\"", "10:05:03 UTC \"a b\"")]
    public void Read_WordsAfterATime_GoToTheirFields(string fields, string text)
    {
        var entry = Read(fields, text);

        Assert.Equal((Instant, "/a"), (entry.At, entry.Request.Attributes.Find("path")));
    }

    [Theory]
    [InlineData("$remote_addr", "CEST", "192.0.2.1")]
    [InlineData("$remote_addr", "XYZ", "192.0.2.1")]
    [InlineData("$remote_addr", "Europe/Berlin", "192.0.2.1")]
    [InlineData("$status", "(CET)", "200")]
    [InlineData("$request_method", "NPT", "GET")]
    [InlineData("$remote_user", "PDT", "ada")]
    public void Read_UnknownZone_IsAFault(string fields, string zone, string value)
    {
        var thrown = Assert.Throws<FormatException>(() => Read(fields, $"10:05:03 {zone} {value}"));

        Assert.Contains($"{zone}' is not a time", thrown.Message, StringComparison.Ordinal);
    }

    private static ReplayEntry Read(string fields, string text) =>
        PatternFormat.Parse($"$time_iso8601 {fields} $uri", new RequestForm()).Read(Encoding.UTF8.GetBytes($"2026-05-17 {text} /a"));
}
