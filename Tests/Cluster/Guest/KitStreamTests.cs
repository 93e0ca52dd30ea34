using Orleans.Streams;
using Orleans.TestingHost;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>The test kit in an application with streams, reminders and grain timers.</summary>
public sealed class KitStreamTests
{
    [Fact]
    public async Task Clock_ThatStandsStill_HoldsGrainTimersButNoStreamOrReminder()
    {
        var builder = new InProcessTestClusterBuilder(1) { Options = { ConfigureFileLogging = false } };
        var kit = builder.AddThrottle();
        builder.ConfigureSilo((_, silo) =>
            silo.AddMemoryStreams("memory").AddMemoryGrainStorage("PubSubStore").UseInMemoryReminderService());
        builder.ConfigureClient(client => client.AddMemoryStreams("memory"));
        await using var cluster = ClusterPorts.Build(builder);
        await cluster.DeployAsync();
        var inbox = cluster.Client.GetGrain<IInboxGrain>("ada");
        await inbox.StartAsync();

        await cluster.Client.GetStreamProvider("memory").GetStream<string>("inbox", "ada").OnNextAsync("event");

        await ReceivesAsync(inbox, "reminder");
        await ReceivesAsync(inbox, "event");
        Assert.DoesNotContain("timer", await inbox.ListAsync());
        kit.Clock.Advance(TimeSpan.FromHours(1));
        await ReceivesAsync(inbox, "timer");
    }

    private static Task ReceivesAsync(IInboxGrain inbox, string text) =>
        Eventually.IsTrueAsync(async () => (await inbox.ListAsync()).Contains(text), $"the {text} arrives");
}
