using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Client.Filters;
using Throttle.Core;
using Throttle.Core.Time;

namespace Throttle.Tests.Cluster.Guest;

/// <inheritdoc cref="IShopGrain"/>
public sealed class ShopGrain : Grain, IShopGrain, IRemindable
{
    private int _orders;

    public Task<int> CountAsync() => Task.FromResult(_orders);

    public async Task<Decision> DecideAsync(string rule, string? id = null) => await ServiceProvider.GetRequiredService<IThrottle>()
        .AcquireAsync(new ThrottleRequest([("user", "shop")]) { Rule = rule, Id = id is null ? null : new(id) });

    public Task<int> OrderAsync() => TaskScheduler.Current == TaskScheduler.Default
        ? throw new InvalidOperationException("The call has left the grain's scheduler.")
        : Task.FromResult(++_orders);

    public async Task<int> OrderIfAllowedAsync(string rule)
    {
        var decision = await GrainFactory.GetTokenBucket(rule, "shop").DecideAsync();
        return decision.IsAllowed ? await OrderAsync() : _orders;
    }

    // snippet: throttled grain method
    [Throttle("searches", KeyParameter = nameof(user))]
    public Task SearchAsync(string text, string? user)
    // end snippet
    {
        return Task.CompletedTask;
    }

    // snippet: grain method with a plan
    [Throttle("words", KeyParameter = nameof(user), AttributeParameters = [nameof(plan), nameof(words)])]
    public Task TranslateAsync(string user, string? plan, int words)
    // end snippet
    {
        return Task.CompletedTask;
    }

    public Task SummarizeAsync(string user) => Task.CompletedTask;

    public Task<T> EchoAsync<T>(T value) => Task.FromResult(value);

    public IAsyncEnumerable<int> ListAsync() => AsyncEnumerable.Range(0, 500);

    /// <summary>Returns the places that are free while this call runs.</summary>
    public async Task<long> ExportAsync(bool fails) =>
        fails ? throw new InvalidOperationException("The export failed.") : (await GrainFactory.GetTokenBucket("exports").GetStateAsync()).Remaining;

    public Task ReorderAsync(TimeSpan period) => this.RegisterOrUpdateReminder("reorder", period, period);

    [Throttle("orders")]
    public Task ReceiveReminder(string reminderName, TickStatus status) => OrderAsync();

    /// <summary>Holds a lease while the clock moves, and returns the places that are free at the end of that time.</summary>
    public async Task<long> LeaseAsync(string rule, string key, TimeSpan work)
    {
        var bucket = GrainFactory.GetTokenBucket(rule, key);
        await using var lease = await bucket.LeaseAsync(maxWait: work);
        var clock = (VirtualTimeProvider)ServiceProvider.GetRequiredService<TimeProvider>();
        await Task.Run(() => clock.Advance(work));
        var state = await bucket.GetStateAsync();
        return state.Remaining;
    }
}
