using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Throttle.Server.Replay;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Replay;

/// <summary>Edited rules over recorded traffic. The tests of the command <c>replay</c> cover the formats of logs.</summary>
public sealed class WhatIfTests
{
    private const string Log = """
        192.0.2.1 - - [17/May/2026:10:05:03 +0000] "GET /api/a HTTP/1.1" 200 12 "-" "curl/8"
        192.0.2.7 - ada [17/May/2026:10:05:03 +0000] "GET /api/a HTTP/1.1" 200 12 "-" "curl/8"
        192.0.2.7 - ada [17/May/2026:10:05:03 +0000] "GET /api/b HTTP/1.1" 200 12 "-" "curl/8"
        192.0.2.8 - bob [17/May/2026:10:05:03 +0000] "GET /api/b HTTP/1.1" 200 12 "-" "curl/8"
        not a line
        """;

    [Fact]
    public async Task Comparison_NamesWhoWinsAndWhoLoses()
    {
        await using var node = await TestNode.StartAsync(TestNode.PerClient.Replace("20", "1", StringComparison.Ordinal));
        var steps = await CompareAsync(node, Log, """
            version: 1
            rules:
              - { id: per-client, match: { path: /api/** }, key: [user], limit: { algorithm: token-bucket, capacity: 2, refill: 10/s } }
              - { id: no-b, match: { path: /api/b }, key: [ip], limit: { algorithm: block } }
            """);

        Assert.InRange(steps.Count, 1, 100);
        var report = steps[^1].GetProperty("report");
        Assert.Equal(0, report.GetProperty("warnings").GetArrayLength());
        Assert.Equal(5, report.GetProperty("lines").GetInt32());
        Assert.StartsWith("Line 5: ", report.GetProperty("firstUnread").GetString(), StringComparison.Ordinal);
        Assert.Equal("""{"allowed":3,"refused":1}""", report.GetProperty("before").GetRawText());
        Assert.Equal("""{"allowed":2,"refused":2}""", report.GetProperty("after").GetRawText());
        Assert.Equal(
            """[{"rule":"per-client","before":{"allowed":2,"refused":1},"after":{"allowed":3,"refused":0}},{"rule":"no-b","before":null,"after":{"allowed":0,"refused":2}}]""",
            report.GetProperty("rules").GetRawText());
        Assert.Equal("""[{"rule":"per-client","key":"ada","before":1,"after":0}]""", report.GetProperty("winners").GetRawText());
        Assert.Equal(2, report.GetProperty("losers").GetArrayLength());
        Assert.Equal(1, node.Node.Rules.Current.Version);
    }

    [Fact]
    public async Task Comparison_LogWithoutALine_SaysWhy()
    {
        await using var node = await TestNode.StartAsync();
        foreach (var (log, fault) in new[] { ("", "The log is empty."), ("no log", "No line can be read. Line 1: "), ("PK\u0003\u0004", "is compressed with zip") })
        {
            Assert.Contains(fault, (await CompareAsync(node, log, TestNode.PerClient))[^1].GetProperty("fault").GetString(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Log_LongerThanAllowedWhenUnpacked_SaysSo()
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
        {
            gzip.Write(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("a line\n", 1000))));
        }

        Assert.Equal(7000, UnpackedBytes(7000));
        Assert.Contains("more than 6,999 bytes", Assert.Throws<FormatException>(() => UnpackedBytes(6999)).Message, StringComparison.Ordinal);

        long UnpackedBytes(long most)
        {
            packed.Position = 0;
            using var input = ReplayInput.Open(new MemoryStream(packed.ToArray()), "access.log.gz", most);
            long bytes = 0;
            while (input.Lines.TryRead(out var line, out _))
            {
                bytes += line.Length + 1;
            }

            return bytes;
        }
    }

    [Fact]
    public async Task Comparison_OfFaultyRules_ListsTheFaults()
    {
        await using var node = await TestNode.StartAsync();
        using var form = FormOf(Log, TestNode.PerClient.Replace("20", "0", StringComparison.Ordinal));
        using var answer = await node.Client.PostAsync("/v1/what-if", form);
        Assert.Equal("invalid-rules", (await TestNode.ProblemAsync(answer, 400)).GetProperty("code").GetString());
        using var text = await node.SendAsync(HttpMethod.Post, "/v1/what-if", "{}");
        Assert.Equal("not-a-form", (await TestNode.ProblemAsync(text, 415)).GetProperty("code").GetString());
    }

    [Fact]
    public async Task Comparison_RuleWhoseAttributeNoLineHas_Warns()
    {
        await using var node = await TestNode.StartAsync();

        // The log is long enough to be buffered in a file.
        var steps = await CompareAsync(node, string.Join('\n', Enumerable.Repeat(Log, 300)), TestNode.PerClient.Replace("[user]", "[customer]", StringComparison.Ordinal));

        ApprovedMessages.Expect(
            "comparison rule whose attribute no line has", steps[^1].GetProperty("report").GetProperty("warnings").EnumerateArray().Single().GetString());
    }

    [Theory]
    [InlineData(300_000_000, 0, 413)]
    [InlineData(200_000_000, (16 << 20) + 200_000, 413)]
    [InlineData(100, 100, 400)]
    public async Task Upload_TooLargeOrUnfinished_IsRefusedWithoutItsRest(int announced, int sent, int status)
    {
        await using var node = await TestNode.StartAsync();
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, node.Address.Port);
        var body = "--b\r\nContent-Disposition: form-data; name=rules; filename=r\r\n\r\n".PadRight(sent, '#')[..sent];

        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
            $"POST /v1/what-if HTTP/1.1\r\nHost: {node.Address.Authority}\r\nContent-Type: multipart/form-data; boundary=b\r\nContent-Length: {announced}\r\n\r\n{body}"));

        using var answer = new StreamReader(connection.GetStream());
        Assert.StartsWith($"HTTP/1.1 {status}", await answer.ReadLineAsync(), StringComparison.Ordinal);
    }

    private static MultipartFormDataContent FormOf(string log, string rules) =>
        new() { { new StringContent(log), "log", "access.log" }, { new StringContent(rules), "rules", "rules.yaml" } };

    private static async Task<List<JsonElement>> CompareAsync(TestNode node, string log, string rules)
    {
        using var form = FormOf(log, rules);
        using var answer = await node.Client.PostAsync("/v1/what-if", form);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.Equal("text/event-stream", answer.Content.Headers.ContentType?.MediaType);
        return [.. text.Split('\n').Where(line => line.StartsWith("data: ", StringComparison.Ordinal)).Select(line => JsonDocument.Parse(line[6..]).RootElement)];
    }
}
