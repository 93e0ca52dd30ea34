using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Streams;
using Orleans.TestingHost;
using Throttle.Client.Filters;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Guest;

/// <summary><see cref="ThrottleAttribute"/> on methods that Orleans calls by itself.</summary>
public sealed class HandlerAttributeTests
{
    private const string OnlyCalls = "limits nothing. Only calls of a grain interface are limited";
    private const string NoEvents = "A refusal could lose an event";

    private interface IPlain
    {
        Task RunAsync();
    }

    private interface IMarked
    {
        [Throttle("a")]
        Task HelpAsync();
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Reminder_BeyondTheLimit_SkipsItsTicks()
    {
        var refused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = new InProcessTestClusterBuilder(1) { Options = { ConfigureFileLogging = false } };
        builder.AddThrottle(LimitBy.TokenBucket("orders", 3, "1/h", "shop"));
        builder.ConfigureSilo((_, silo) => silo
            .UseInMemoryReminderService()
            .Configure<ReminderOptions>(reminders => reminders.MinimumReminderPeriod = TimeSpan.FromMilliseconds(1))
            .AddOutgoingGrainCallFilter(NoteRefusalAsync));
        await using var cluster = ClusterPorts.Build(builder);
        await cluster.DeployAsync();
        var shop = cluster.Client.GetGrain<IShopGrain>(1);

        await shop.ReorderAsync(TimeSpan.FromMilliseconds(50));

        await Eventually.IsTrueAsync(async () => refused.Task.IsCompleted || await shop.CountAsync() > 3, "the fourth tick comes");
        Assert.Equal(3, await shop.CountAsync());

        async Task NoteRefusalAsync(IOutgoingGrainCallContext call)
        {
            try
            {
                await call.Invoke();
            }
            catch (ThrottleRefusedException)
            {
                refused.TrySetResult();
                throw;
            }
        }
    }

    [Theory]
    [InlineData(typeof(Consumer), $"Consumer.OnNextAsync limits nothing. {NoEvents}")]
    [InlineData(typeof(BatchConsumer), $"BatchConsumer.OnNextAsync limits nothing. {NoEvents}")]
    [InlineData(typeof(LimitedConsumer), $"LimitedConsumer limits nothing in its stream handlers. {NoEvents}")]
    [InlineData(typeof(Reminded), "Reminded limits nothing in ReceiveReminder")]
    [InlineData(typeof(Hooks), $"Hooks.OnActivateAsync {OnlyCalls}")]
    [InlineData(typeof(Hooks), $"Hooks.RunAsync {OnlyCalls}")]
    [InlineData(typeof(Hooks), $"Hooks.StartAsync {OnlyCalls}")]
    [InlineData(typeof(Hooks), $"IMarked.HelpAsync {OnlyCalls}")]
    [InlineData(typeof(Uncalled), $"Uncalled {OnlyCalls}")]
    [InlineData(typeof(Observer), $"Observer {OnlyCalls}")]
    public async Task Attribute_ThatNoCallReaches_DrawsAWarning(Type grain, string warning)
    {
        var log = await CheckAsync(grain);

        Assert.True(log.Contains($"on {warning}"));
    }

    [Theory]
    [InlineData(typeof(ShopGrain))]
    [InlineData(typeof(Explicit<>))]
    [InlineData(typeof(Base<>), typeof(Derived))]
    public async Task Attribute_ThatCallsReach_DrawsNoWarning(params Type[] grains)
    {
        var log = await CheckAsync(grains);

        Assert.False(log.Contains("limits nothing"));
    }

    private static async Task<LoggedWarnings> CheckAsync(params Type[] grains)
    {
        var log = new LoggedWarnings();
        await using var services = new ServiceCollection()
            .AddLogging(logging => logging.AddProvider(log))
            .AddSingleton(Fake.Of<ILocalSiloDetails>(_ => null))
            .AddSingleton<IIncomingGrainCallFilter, ThrottleCallFilter>()
            .Configure<GrainTypeOptions>(options => options.Classes.UnionWith(grains))
            .BuildServiceProvider();
        new CallFilterCheck(services).Run();
        return log;
    }

    private abstract class Inbox : Grain, IInboxGrain
    {
        public Task StartAsync() => Task.CompletedTask;

        public Task<string[]> ListAsync() => Task.FromResult<string[]>([]);

        public Task OnErrorAsync(Exception ex) => Task.CompletedTask;
    }

    private sealed class Consumer : Inbox, IAsyncObserver<int>
    {
        [Throttle("a")]
        public Task OnNextAsync(int item, StreamSequenceToken? token = null) => Task.CompletedTask;
    }

    private sealed class BatchConsumer : Inbox, IAsyncBatchObserver<int>
    {
        [Throttle("a")]
        public Task OnNextAsync(IList<SequentialItem<int>> items) => Task.CompletedTask;
    }

    [Throttle("a")]
    private sealed class LimitedConsumer : Inbox, IAsyncObserver<int>
    {
        public Task OnNextAsync(int item, StreamSequenceToken? token = null) => Task.CompletedTask;
    }

    [Throttle("a")]
    private sealed class Reminded : Inbox, IRemindable
    {
        public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
    }

    private sealed class Hooks : Inbox, IPlain, IMarked
    {
        [Throttle("a")]
        public override Task OnActivateAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        [Throttle("a")]
        public Task RunAsync() => Task.CompletedTask;

        [Throttle("a")]
        public Task StartAsync(int overload) => Task.FromResult(overload);

        public Task HelpAsync() => Task.CompletedTask;
    }

    [Throttle("a")]
    private sealed class Uncalled : Grain, IGrainWithStringKey;

    [Throttle("a")]
    private sealed class Observer : IGrainObserver;

    [Throttle("a")]
    private sealed class Explicit<T> : Inbox, IRemindable
    {
        [Throttle("a")]
        Task IRemindable.ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
    }

    private abstract class Base<T> : Grain
    {
        [Throttle("a")]
        public abstract Task StartAsync();

        [Throttle("a")]
        public Task<T[]> ListAsync() => Task.FromResult<T[]>([]);
    }

    private sealed class Derived : Base<string>, IInboxGrain
    {
        public override Task StartAsync() => Task.CompletedTask;
    }
}
