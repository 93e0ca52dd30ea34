using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using Throttle.Client;
using Throttle.Core.Local;
using Throttle.Tests.Cluster.Upkeep;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>An application that has only <c>AddRedisGrainStorage("throttle")</c>.</summary>
[NeedsRedis]
public sealed class PlainRedisTests : RedisApplication
{
    [Fact]
    public async Task Reset_OfAStoredBucket_LeavesNoKey()
    {
        await StartAsync(Plain);

        await UseAndResetAsync("ada");

        Assert.Empty(KeysWith("ada"));
    }

    [Fact]
    public async Task StartAndList_WithoutASweep_NameTheCall()
    {
        await StartAsync(Plain);

        var page = await Services.GetRequiredService<IBucketList>().ListAsync("paid", null, 100);

        Assert.Single(App.Warnings, warning => warning.Contains("AddThrottleRedisStorage", StringComparison.Ordinal));
        Assert.Contains("AddThrottleRedisStorage", page!.Incomplete, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_OnARestoredExport_HasItsBalances(bool hasOwnSerializer)
    {
        var silo = await StartAsync(AddStorage);
        await TakeAsync("paid");
        var export = await BackupTests.ExportAsync(Offline);
        await TakeAsync("paid");
        await App.StopAsync(silo);

        await BackupTests.ImportAsync(export, Offline, replaces: true);
        await StartAsync(AddStorage);
        Assert.Equal(98, await TakeAsync("paid"));

        // The store now has both formats.
        await RestartAsync((Action<ISiloBuilder>)AddStorage + OneCall);
        Assert.Equal(97, await TakeAsync("paid"));

        void AddStorage(ISiloBuilder builder)
        {
            Plain(builder);
            if (hasOwnSerializer)
            {
                builder.Services.AddKeyedSingleton<IGrainStorageSerializer, WebJson>("throttle");
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Queue_ThatHasDrained_LeavesNoRecord(bool leavesEarly)
    {
        await StartAsync(Plain);
        var queue = Grains.GetLeakyBucket("mail", "ada");
        await queue.EnqueueAsync("a", "text");
        await Eventually.IsTrueAsync(async () => (await queue.InspectQueueAsync()).Length == 0, "the work is delivered");

        if (leavesEarly)
        {
            await App.DeactivateAsync(queue, DeactivationReasonCode.ActivationIdle);
            Assert.NotEmpty(KeysWith("mail/ada/work"));
            await RestartAsync(Plain, TimeSpan.FromMinutes(11));
            await Eventually.IsTrueAsync(() => KeysWith("mail/ada/work") is [], "the index has woken the queue");
        }

        App.Time.Advance(TimeSpan.FromMinutes(11));
        await App.DeactivateAsync(queue, DeactivationReasonCode.ActivationIdle);

        Assert.Empty(KeysWith("mail/ada"));
        Assert.Empty(KeysWith("work-index"));
    }

    private sealed class WebJson : IGrainStorageSerializer
    {
        public BinaryData Serialize<T>(T? input) => new(JsonSerializer.SerializeToUtf8Bytes(input, JsonSerializerOptions.Web));

        public T? Deserialize<T>(BinaryData input) => JsonSerializer.Deserialize<T>(input, JsonSerializerOptions.Web);
    }
}
