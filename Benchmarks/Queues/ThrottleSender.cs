using System.Net;
using Throttle.Testing;

namespace Throttle.Benchmarks.Queues;

/// <summary>A server of Throttle, which gets its work over HTTP.</summary>
internal sealed class ThrottleSender(string name, HttpClient http, int port, string receiver) : IWorkSender
{
    private const int Unlimited = 10_000;
    private readonly byte[] _payload = new byte[IWorkSender.PayloadBytes];
    private int _lastId;

    public string Name => name;

    public Task PauseAsync() => SetRuleAsync(Unlimited, concurrency: 1, paused: true);

    public Task ResumeAsync(int? perSecond) => SetRuleAsync(perSecond ?? Unlimited, concurrency: (perSecond / 2) ?? 1, paused: false);

    public Task EnqueueAsync(int items, int keys) =>
        Parallel.ForAsync(0, items, new ParallelOptions { MaxDegreeOfParallelism = IWorkSender.Callers }, async (_, _) =>
        {
            var id = Interlocked.Increment(ref _lastId);
            await Eventually.IsTrueAsync(() => TryEnqueueAsync(id % keys, id), "the server accepts an item");
        });

    private static async Task CheckAsync(HttpResponseMessage answer)
    {
        if (!answer.IsSuccessStatusCode)
        {
            throw new InvalidOperationException($"The server answered: {await answer.Content.ReadAsStringAsync()}");
        }
    }

    /// <returns>False if the server sheds load. The time of the repeat counts.</returns>
    private async Task<bool> TryEnqueueAsync(int key, int id)
    {
        using var body = new ByteArrayContent(_payload);
        using var answer = await http.PostAsync(UrlOf($"queues/work/key-{key}?id=job-{id}"), body);
        if (answer.StatusCode == HttpStatusCode.ServiceUnavailable)
        {
            return false;
        }

        await CheckAsync(answer);
        return true;
    }

    private async Task SetRuleAsync(int perSecond, int concurrency, bool paused)
    {
        var rule = new
        {
            id = "work",
            key = (string[])["sender"],
            limit = new { algorithm = "queue", capacity = 10_000, drain = $"{perSecond}/s" },
            deliver = new { url = receiver, concurrency, paused },
        };
        using var answer = await http.PutAsJsonAsync(UrlOf("rules/work"), rule);
        await CheckAsync(answer);
    }

    private Uri UrlOf(string path) => new($"http://127.0.0.1:{port}/v1/{path}");
}
