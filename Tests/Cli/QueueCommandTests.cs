using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Queues;

namespace Throttle.Tests.Cli;

public sealed class QueueCommandTests
{
    // The queue is paused, so its work becomes dead letters by age.
    private const string Rules = """
        version: 1
        rules:
          - id: mail
            key: [user]
            limit: { algorithm: queue, capacity: 1000, drain: 100/s, max-age: 1m }
            deliver: { url: "http://127.0.0.1:1/", paused: true }
        """;

    [Fact]
    public async Task Commands_ChangeOnlyWorkThatIsNamedAndConfirmed()
    {
        using var folder = new TempFolder();
        await using var node = await TestNode.StartAsync(folder.Write("rules.yaml", Rules));
        var queues = node.Services.GetRequiredService<IWorkQueues>();
        for (var i = 0; i < 240; i++)
        {
            await queues.EnqueueAsync("mail", $"{i % 2}", new($"job-{i}", default));
        }

        node.VirtualClock!.Advance(TimeSpan.FromMinutes(2));
        await Eventually.IsTrueAsync(async () => await queues.ListDeadLettersAsync("mail").CountAsync() == 240, "the work has expired");

        Assert.Contains("--all-keys", (await RunAsync("queue", "remove-failed", "mail", "--yes")).Error, StringComparison.Ordinal);
        Assert.Contains("--all-keys", (await RunAsync("queue", "retry-failed", "mail", "0", "--all-keys")).Error, StringComparison.Ordinal);
        Assert.Contains("--yes", (await RunAsync("queue", "remove-failed", "mail", "0")).Error, StringComparison.Ordinal);
        Assert.Contains("--yes", (await RunAsync("queue", "clear", "mail", "0")).Error, StringComparison.Ordinal);
        Assert.Matches(" 0 dead letters", (await RunAsync("queue", "remove-failed", "mail", "", "--yes")).Output);
        Assert.Equal(240, JsonElement.Parse((await RunAsync("failed", "mail", "--json")).Output).GetArrayLength());
        Assert.Matches("1 +job-239 ", (await RunAsync("failed", "mail", "--key", "1", "-n", "120")).Output);
        Assert.Matches(" 120 dead letters", (await RunAsync("queue", "retry-failed", "mail", "0")).Output);
        await queues.EnqueueAsync("mail", "0", new("waiting", default));
        Assert.Matches("(?s)^2 items.*119 being retried.*paused", (await RunAsync("queue", "show", "mail", "0")).Output);
        Assert.Matches(" 2 items", (await RunAsync("queue", "clear", "mail", "0", "--yes")).Output);
        Assert.Matches(" 239 dead letters", (await RunAsync("queue", "remove-failed", "mail", "--all-keys", "--yes")).Output);

        Task<CommandRun> RunAsync(params string[] arguments) => CommandRun.RunAsync([.. arguments, "--server", node.Addresses[0]]);
    }
}
