using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using static Throttle.Tests.Cluster.Guest.ApplicationCluster;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>An application whose call filter rejects every call without a tenant.</summary>
[Trait("Category", "Exhaustive")]
public sealed class DenyingFilterTests
{
    private static readonly Rule Api = LimitBy.TokenBucket("api", 3, "3/h", "user");

    [Fact]
    public async Task Filter_WithThePredicate_LeavesLimitsAndQueuesWorking()
    {
        await using var app = new ApplicationCluster(Api, LimitBy.Queue("mail", 10, "1/s", "user"));
        var first = await app.StartAsync((Action<ISiloBuilder>)app.AddThrottle + AddFilter);
        var second = await app.StartAsync((Action<ISiloBuilder>)app.AddThrottle + AddFilter);

        await GrainsOf(second).GetTokenBucket("api", "ada").AcquireAsync();
        var queued = await GrainsOf(second).GetLeakyBucket("mail", "ada").EnqueueAsync("a", "");
        await app.StopAsync(first);

        Assert.True(queued.IsAccepted);
        Assert.Equal(1, (await GrainsOf(second).GetTokenBucket("api", "ada").AcquireAsync()).Remaining);
        Assert.Null(await second.ServiceProvider.GetRequiredService<IThrottle>().CheckHealthAsync());
        Assert.DoesNotContain(app.Warnings, NamesThePredicate);
        await Assert.ThrowsAsync<UnauthorizedAccessException>(GrainsOf(second).GetGrain<IShopGrain>(1).CountAsync);
    }

    [Fact]
    public async Task Filter_ThatExemptsOnlyThePublicGrains_ShowsInLogAndHealth()
    {
        await using var app = new ApplicationCluster(Api);
        var silo = await app.StartAsync(silo => app.AddThrottle(silo.AddIncomingGrainCallFilter(call =>
        {
            var isInternal = call.IsThrottleCall() && !call.InterfaceMethod.DeclaringType!.IsPublic;
            return isInternal && RequestContext.Get("tenant") is null ? throw new UnauthorizedAccessException() : call.Invoke();
        })));
        await Eventually.IsTrueAsync(() => app.Warnings.Any(NamesThePredicate), "the start has logged the rejection");

        RequestContext.Set("tenant", "acme");
        var health = await silo.ServiceProvider.GetRequiredService<IThrottle>().CheckHealthAsync();

        Assert.Equal(FailureReason.CallsRejected, health?.Reason);
        Assert.Single(app.Warnings, NamesThePredicate);
        Assert.Equal(2, (await GrainsOf(silo).GetTokenBucket("api", "ada").AcquireAsync()).Remaining);
    }

    [Fact]
    public async Task Filter_ThatRejectsOtherTimers_LetsQueuesDrain()
    {
        await using var app = new ApplicationCluster(LimitBy.Queue("mail", 10, "1/s", "user"));
        var silo = await app.StartAsync(silo => app.AddThrottle(silo.AddIncomingGrainCallFilter(call =>
        {
            var isTick = call.InterfaceName.Contains("Timer", StringComparison.Ordinal);
            return isTick && !call.IsThrottleCall() ? throw new UnauthorizedAccessException() : call.Invoke();
        })));

        foreach (var id in (string[])["a", "b", "c"])
        {
            await GrainsOf(silo).GetLeakyBucket("mail", "ada").EnqueueAsync(id, "");
        }

        await Eventually.IsTrueAsync(
            () =>
            {
                app.Time.Advance(TimeSpan.FromMilliseconds(100));
                return app.Worker.Of("ada").Contains("c");
            },
            "the timer has drained the queue");
    }

    private static bool NamesThePredicate(string warning) => warning.Contains("IsThrottleCall", StringComparison.Ordinal);

    private static void AddFilter(ISiloBuilder silo)
    {
        // snippet: denying call filter
        silo.AddIncomingGrainCallFilter(call =>
        {
            var isOrleansCall = call.InterfaceMethod.DeclaringType!.FullName!.StartsWith("Orleans.", StringComparison.Ordinal);
            if (!isOrleansCall && !call.IsThrottleCall() && RequestContext.Get("tenant") is null)
            {
                throw new UnauthorizedAccessException();
            }

            return call.Invoke();
        });

        // end snippet
    }
}
