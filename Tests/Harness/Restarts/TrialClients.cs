using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Throttle.Testing;
using Throttle.Tests.Harness.Faults;
using Throttle.Tests.Harness.Kills;

namespace Throttle.Tests.Harness.Restarts;

/// <summary>The innocent and the greedy clients of one event.</summary>
internal sealed class TrialClients(string name, IReadOnlyList<TrialServer> servers)
{
    /// <summary>The start of every key.</summary>
    public const string Mark = "client#";

    /// <summary>The limit of a greedy client, which does not refill during a trial.</summary>
    public const int Burst = 5;

    /// <summary>Each innocent request meets every algorithm that is kept in memory and fails open by default.</summary>
    public const string Rules = """
        version: 1
        rules:
          - { id: log, key: [user], limit: { algorithm: sliding-log, limit: 100, window: 1m } }
          - { id: fixed, key: [user], limit: { algorithm: fixed-window, limit: 100, window: 1m } }
          - { id: sliding, key: [user], limit: { algorithm: sliding-window, limit: 100, window: 1m } }
          - { id: tokens, key: [user], limit: { algorithm: token-bucket, capacity: 100, refill: 100/m } }
          - { id: gcra, key: [user], limit: { algorithm: gcra, rate: 100/m, burst: 100 } }
          - { id: leak, key: [user], limit: { algorithm: leaky-bucket, capacity: 100, leak: 100/m } }
          - { id: share, key: [user], limit: { algorithm: fair-share, rate: 100/m, burst: 100, by: seat } }
          - { id: leases, key: [user], limit: { algorithm: concurrency, limit: 100, lease: 1m } }
          - { id: open, key: [open], limit: { algorithm: sliding-log, limit: 5, window: 1h }, durability: memory }
          - { id: strict, key: [strict], limit: { algorithm: sliding-log, limit: 5, window: 1h }, durability: memory, on-error: deny }
        """;

    private const int Keys = 12;
    private const int SteadyKeys = 50;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(40);

    private readonly ConcurrentDictionary<(string Rule, int Key), int> _granted = [];
    private readonly ConcurrentQueue<Outcome> _innocent = [];
    private int _turn;

    /// <summary>Lets each greedy client ask until it is refused, or has more than a further burst.</summary>
    public Task ExhaustAsync() => Task.WhenAll(Enumerable.Range(0, 2 * Keys).Select(async client =>
    {
        var granted = 0;
        await Eventually.IsTrueAsync(
            async () =>
            {
                var outcome = await AskGreedilyAsync(client);
                granted += outcome == Outcome.Granted ? 1 : 0;
                return outcome == Outcome.Refused || granted > Burst;
            },
            "a greedy client is refused");
    }));

    /// <summary>Sends about 100 requests a second, without waiting for earlier answers.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var sent = new List<Task>();
        for (var round = 0; !cancellationToken.IsCancellationRequested; round++)
        {
            sent.Add(AskInnocentlyAsync($"new-{round}"));
            sent.Add(AskInnocentlyAsync($"steady-{round % SteadyKeys}"));
            sent.Add(AskInlineAsync($"new-{round}"));
            sent.Add(AskGreedilyAsync(round % (2 * Keys)));
            await Task.Delay(Pause, TimeProvider.System, CancellationToken.None);
        }

        await Task.WhenAll(sent);
    }

    /// <summary>Waits until buckets have answered some more innocent requests.</summary>
    public Task WaitForAnswersAsync()
    {
        var enough = CountAnswers() + 150;
        return Eventually.IsTrueAsync(() => CountAnswers() >= enough, "innocent clients get answers");
    }

    public RestartFigures Sum(int crashes) => new(
        name, crashes, CountAnswers() + Count(Outcome.OnError), Count(Outcome.Refused), Count(Outcome.OnError), ExcessOf("open"), ExcessOf("strict"));

    private int Count(Outcome outcome) => _innocent.Count(other => other == outcome);

    private int CountAnswers() => Count(Outcome.Granted) + Count(Outcome.Refused);

    private int ExcessOf(string rule) => _granted.Where(each => each.Key.Rule == rule).Max(each => each.Value) - Burst;

    private ServerClient? NextServer()
    {
        var ready = servers.Where(server => server.IsReady).ToArray();
        return ready is [] ? null : ready[Interlocked.Increment(ref _turn) / 3 % ready.Length].Client;
    }

    private async Task<Outcome> AskGreedilyAsync(int client)
    {
        var rule = client < Keys ? "open" : "strict";
        var outcome = NextServer() is { } server ? await server.AskAsync(rule, $"{Mark}{name}-{client}") : Outcome.NoAnswer;
        if (outcome == Outcome.Granted)
        {
            _granted.AddOrUpdate((rule, client), 1, (_, count) => count + 1);
        }

        return outcome;
    }

    private async Task AskInnocentlyAsync(string key)
    {
        if (NextServer() is { } server)
        {
            _innocent.Enqueue(await server.AskAsync($$"""{"user":"{{Mark}}{{name}}-{{key}}","seat":"a"}"""));
        }
    }

    private async Task AskInlineAsync(string key)
    {
        var request = $$"""{"requests":[{"name":"api","uniqueKey":"{{Mark}}{{name}}-{{key}}","hits":"1","limit":"10","duration":"60000"}]}""";
        if (NextServer() is not { } server || await server.SendAsync(HttpMethod.Post, "/v1/GetRateLimits", request) is not (HttpStatusCode.OK, var body))
        {
            return;
        }

        var answer = JsonElement.Parse(body).GetProperty("responses")[0];
        var outcome = answer.GetProperty("status").ValueEquals("UNDER_LIMIT") ? Outcome.Granted : Outcome.Refused;
        _innocent.Enqueue(answer.GetProperty("error").ValueEquals("") ? outcome : Outcome.OnError);
    }
}
