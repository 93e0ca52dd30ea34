using System.Text;
using Throttle.Core.Queues;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>Keeps a backlog in one queue, so that work waits whenever the queue moves.</summary>
internal sealed class QueueLoad(Clients clients, Webhook webhook, string key) : ILoad
{
    private const int Backlog = 8;

    private int _accepted;

    public int StepsPerStage => clients.RouteCount;

    public TimeSpan Pause => TimeSpan.Zero;

    private IEnumerable<(string Id, string Text)> Deliveries => webhook.Deliveries.Where(item => item.Id.StartsWith($"{key}-", StringComparison.Ordinal));

    public async Task StepAsync(int step, Counts counts)
    {
        await EnqueueAsync(step, step);
        _accepted++;

        // The queue has delivered this id, and must not take it again.
        await EnqueueAsync(Math.Max(0, step - Backlog - 2), step);
        await Wait.ForAsync($"deliveries of queue {key}", () => Task.FromResult(Deliveries.Count() + Backlog >= _accepted ? null : $"{Deliveries.Count()} of {_accepted} came"));
    }

    public async Task CheckAsync(Counts counts, Disruptions disruptions)
    {
        await Wait.ForAsync($"queue {key} to drain", async () =>
            await clients.CallAsync($"queue {key}", 0, _ => clients.Get<IWorkQueues>().InspectAsync("work", key), _ => null) is { Length: > 0 } status ? $"{status}" : null);

        // An item that is being delivered when its silo stops may come again, before the next one.
        var all = Deliveries.ToArray();
        var items = all.Where((item, i) => i == 0 || item != all[i - 1]).ToArray();
        counts.Compare("Work: items delivered", key, _accepted, items.Length);
        counts.Compare("Work: items in order and unchanged", key, _accepted, items.Where((item, i) => item == ItemOf(i)).Count());
        counts.Compare("Work: deliveries repeated, at most one a stop", key, 0, all.Length - items.Length, slack: disruptions.Stops);
    }

    private (string Id, string Text) ItemOf(int number) => ($"{key}-{number}", $"\"letter {number}\"");

    private Task EnqueueAsync(int number, int turn)
    {
        var (id, text) = ItemOf(number);
        return clients.CallAsync($"the work {id}", turn, async route => route.Silo is { } silo
            ? await Clients.SendAsync(silo, HttpMethod.Post, $"/v1/queues/work/{key}?id={id}", text)
            : (await clients.Get<IWorkQueues>().EnqueueAsync("work", key, new(id, Encoding.UTF8.GetBytes(text)))).Reason);
    }
}
