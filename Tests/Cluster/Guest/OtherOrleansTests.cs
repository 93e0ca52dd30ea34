using Throttle.Client;
using Throttle.Core.Rules;
using Throttle.Grains.Hosting;
using static Throttle.Tests.Cluster.Guest.ApplicationCluster;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>A version of Orleans whose internal classes have other constructors.</summary>
public sealed class OtherOrleansTests : IAsyncLifetime
{
    private readonly ApplicationCluster _app = new(LimitBy.Queue("mail", 100, "1/m", "user") with { Durability = Durability.Memory });
    private int _items;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _app.DisposeAsync();

    [Theory]
    [InlineData(typeof(Tuple<int, TimeProvider>), true)]
    [InlineData(typeof(Tuple<TimeProvider, IServiceProvider, int>), true)]
    [InlineData(typeof(Tuple<int>), false)]
    [InlineData(typeof(Tuple<int, TimeProvider, bool>), false)]
    [InlineData(typeof(Tuple<int, TimeProvider, int>), false)]
    public void Constructor_ThatHasChanged_IsUsedOnlyIfServicesFillIt(Type type, bool isUsed) =>
        Assert.Equal(isUsed, DirectorySetup.Takes(type, typeof(int), typeof(TimeProvider)));

    [Fact]
    public async Task Orleans_UpgradedSiloBySilo_WarnsAndKeepsEachQueue()
    {
        var old = await _app.StartAsync(_app.AddThrottle);
        await CheckAsync();
        Assert.DoesNotContain(_app.Warnings, IsAboutOrleans);

        await _app.StartAsync(AddWithFallback);
        await CheckAsync();
        await _app.StopAsync(old);
        await CheckAsync();

        Assert.Single(_app.Warnings, IsAboutOrleans);
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Queues_WhileSilosWithoutThrottleComeAndGo_KeepOneOwner()
    {
        var first = await _app.StartAsync(AddWithFallback);
        await CheckAsync();

        var outsider = await _app.StartAsync();
        await _app.StartAsync(AddWithFallback);
        await CheckAsync();

        await _app.StartAsync();
        await _app.StopAsync(outsider);
        await _app.StopAsync(first);
        await CheckAsync();

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => _app.StartAsync(_app.AddThrottle));
        Assert.Contains("another version of Orleans", refusal.ToString(), StringComparison.Ordinal);
    }

    private static bool IsAboutOrleans(string warning) => warning.StartsWith("This version of Orleans", StringComparison.Ordinal);

    private void AddWithFallback(ISiloBuilder silo)
    {
        _app.AddThrottle(silo);
        var setup = silo.Services.Single(service => service.ServiceType == typeof(DirectorySetup));
        ((DirectorySetup)setup.ImplementationInstance!).KnowsInternals = false;
    }

    /// <summary>Adds an item to each queue through each silo. Time stands still, so only a queue's very first item is delivered.</summary>
    private async Task CheckAsync()
    {
        foreach (var grains in _app.Silos.Select(GrainsOf).Reverse())
        {
            _items++;
            foreach (var user in Enumerable.Range(0, 60).Select(number => $"{number}"))
            {
                var queue = grains.GetLeakyBucket("mail", user);
                await queue.EnqueueAsync($"{_items}", "");
                await Eventually.IsTrueAsync(async () => (await queue.InspectQueueAsync()).Length == _items - 1, $"{user} has all items");
                Assert.Single(_app.Worker.Of(user));
            }
        }
    }
}
