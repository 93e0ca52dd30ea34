namespace Throttle.Benchmarks.Queues;

/// <summary>One queue of BullMQ, with its producers and its worker in one process of Node.js.</summary>
internal sealed class BullMqSender(HttpClient http, int port) : IWorkSender
{
    public string Name => "BullMQ";

    public Task PauseAsync() => TellAsync("pause");

    public Task EnqueueAsync(int items, int keys) =>
        TellAsync($"enqueue?items={items}&keys={keys}&callers={IWorkSender.Callers}&bytes={IWorkSender.PayloadBytes}");

    public Task ResumeAsync(int? perSecond) =>
        TellAsync($"resume?concurrency={(perSecond / 2) ?? WorkSenders.Connections}&rate={perSecond ?? 0}");

    private Task<string> TellAsync(string command) => http.GetStringAsync(new Uri($"http://127.0.0.1:{port}/{command}"));
}
