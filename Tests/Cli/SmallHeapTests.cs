using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;

namespace Throttle.Tests.Cli;

/// <summary>The default bounds follow the heap limit, which only a process of its own can have.</summary>
[Trait("Category", "Exhaustive")]
public sealed class SmallHeapTests : IDisposable
{
    // The budget is then 16 MiB, and a table gets 2 MiB.
    private const long Heap = 48 << 20;

    private const string Rules = """
        version: 1
        rules:
          - { id: api, key: [ip], limit: { algorithm: token-bucket, capacity: 2, refill: 1/h } }
        """;

    private readonly TempFolder _folder = new();
    private readonly HttpClient _http = new();
    private readonly List<TcpClient> _connections = [];
    private readonly int _redisPort = FreePorts.Take();

    public void Dispose()
    {
        _connections.ForEach(connection => connection.Dispose());
        _http.Dispose();
        _folder.Dispose();
    }

    [UnixFact]
    public Task Overrides_BeyondTheirShare_AreRefusedButStayEditable() => WithServerAsync(async () =>
    {
        var count = 0;
        while (count < 5_000 && await SetOverrideAsync(count) is null)
        {
            count++;
        }

        Assert.InRange(count, 2_000, 2_500);
        Assert.Contains("fit into the memory", await SetOverrideAsync(count), StringComparison.Ordinal);
        Assert.Null(await SetOverrideAsync(0));
    });

    [UnixFact]
    public Task WhatIf_MoreKeysThanFit_FailsInsteadOfReportingWrongTotals() => WithServerAsync(async () =>
    {
        Assert.Contains("more keys than fit", await CompareAsync(keys: 30_000), StringComparison.Ordinal);
        Assert.Contains("\"allowed\":2000,", await CompareAsync(keys: 2_000), StringComparison.Ordinal);
    });

    [UnixFact]
    public Task Redis_UnfinishedCommandsBeyondTheirShare_AreRefusedWhileSmallOnesPass() => WithServerAsync(async () =>
    {
        var unfinished = $"*3\r\n$3\r\nDEL\r\n$60000\r\n{new string('k', 60_000)}\r\n";
        var answers = Enumerable.Range(0, 100).Select(_ => AskAsync(unfinished)).ToArray();

        await Eventually.IsTrueAsync(() => Task.FromResult(answers.Any(IsRefusal)), "a command is refused");

        Assert.InRange(answers.Count(answer => !answer.IsCompleted), 10, 99);
        Assert.Equal("+PONG", await AskAsync("PING\r\n"));

        static bool IsRefusal(Task<string?> answer) =>
            answer.IsCompletedSuccessfully && answer.Result?.Contains("used up their memory", StringComparison.Ordinal) == true;
    });

    private async Task WithServerAsync(Func<Task> test)
    {
        var rules = _folder.Write("rules.yaml", Rules);
        await using var server = ThrottleProcess.StartWithHeap(
            Heap, "serve", "--rules", rules, "--urls", "http://127.0.0.1:0", "--redis-port", $"{_redisPort}");
        var example = await server.WaitForLineAsync("curl -i ");
        _http.BaseAddress = new(Regex.Match(example, @"curl -i (http://[^/]+)").Groups[1].Value);

        await test();

        using var health = await _http.GetAsync("/health/ready");
        Assert.Equal(HttpStatusCode.OK, health.StatusCode);
        Assert.DoesNotContain(nameof(OutOfMemoryException), server.Printed, StringComparison.Ordinal);
    }

    /// <returns>The text of the refusal; null if the override is set.</returns>
    private async Task<string?> SetOverrideAsync(int key)
    {
        using var answer = await _http.PutAsJsonAsync($"/v1/overrides/api/{AddressOf(key)}", new { limit = new { algorithm = "block" } });
        return answer.IsSuccessStatusCode ? null : await answer.Content.ReadAsStringAsync();
    }

    private async Task<string> CompareAsync(int keys)
    {
        var lines = Enumerable.Range(0, keys).Select(key => $"{AddressOf(key)} - - [17/May/2026:10:05:03 +0000] \"GET / HTTP/1.1\" 200 1");
        using var form = new MultipartFormDataContent
        {
            { new StringContent(string.Join('\n', lines)), "log", "access.log" },
            { new StringContent(Rules), "rules", "rules.yaml" },
        };
        using var answer = await _http.PostAsync("/v1/what-if", form);
        return await answer.Content.ReadAsStringAsync();
    }

    private async Task<string?> AskAsync(string text)
    {
        var connection = new TcpClient();
        _connections.Add(connection);
        await connection.ConnectAsync(IPAddress.Loopback, _redisPort);
        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(text));
        using var reader = new StreamReader(connection.GetStream());
        return await reader.ReadLineAsync();
    }

    private static string AddressOf(int key) => $"10.0.{key / 256}.{key % 256}";
}
