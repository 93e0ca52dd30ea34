using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.TestingHost;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>Calls that stay open on purpose, in an application that has shortened Orleans' response time-out.</summary>
public sealed class ResponseTimeoutTests
{
    private const string Held = "held";
    private static readonly TimeSpan Short = Patience.OfStep / 2;

    private readonly SkippingClock _clock = new();
    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<string> _arrived = new();
    private readonly ConcurrentQueue<string> _timedOut = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task OpenCalls_BeyondTheResponseTimeout_AreAnswered(bool isFromSilo)
    {
        await using var cluster = Build();
        await cluster.DeployAsync();
        var services = isFromSilo ? cluster.Silos[0].ServiceProvider : cluster.Client.ServiceProvider;
        RequestContext.Set(Held, true);
        var calls = StartOpenCalls(services);
        try
        {
            await Eventually.IsTrueAsync(() => _arrived.Count >= calls.Length, "all calls are open");
            var ordinary = services.GetRequiredService<IGrainFactory>().GetGrain<IShopGrain>(1).CountAsync();
            await Eventually.IsTrueAsync(() => _arrived.Contains(nameof(IShopGrain.CountAsync)), "an ordinary call is open");

            _clock.Skip(Short);
            await Assert.ThrowsAsync<TimeoutException>(() => ordinary);
        }
        finally
        {
            _gate.SetResult();
        }

        var failure = await Record.ExceptionAsync(() => Task.WhenAll(calls).WaitAsync(Patience.OfCall));
        Assert.Equal(nameof(IShopGrain.CountAsync), string.Join(' ', _timedOut));
        Assert.Null(failure);
    }

    private static Task[] StartOpenCalls(IServiceProvider services)
    {
        var grains = services.GetRequiredService<IGrainFactory>();
        var rules = services.GetRequiredService<IRules>();
        var bucket = grains.GetTokenBucket("exports", "ada");
        var maxWait = TimeSpan.FromHours(1);
        var block = new KeyOverride("exports", "eve", new BlockSpec(), EditNote.Program);
        return
        [
            bucket.WaitForPermitsAsync(1, maxWait).AsTask(),
            bucket.AwaitAsync(Guid.NewGuid()).AsTask(),
            services.GetRequiredService<IThrottle>().AcquireAsync([("user", "bob")], maxWait: maxWait).AsTask(),
            grains.GetRules().SetAsync(LimitBy.TokenBucket("new", 1, "1/h", "shop")).AsTask(),
            grains.GetRules().WatchAsync(0, 0).AsTask(),
            rules.SetOverrideAsync(block).AsTask(),
            grains.GetRules().AsReference<IPurgeGrain>().PurgeAsync("old", null, "test", null).AsTask(),
            grains.GetGrain<IBatchGrain>(0).IsSilentAsync(0).AsTask(),
        ];
    }

    private static bool IsHeld(IGrainCallContext call) => RequestContext.Get(Held) is true
        && call.MethodName is "WaitAsync" or "AwaitAsync" or "ReplaceAsync" or "WatchAsync" or "SetOverrideAsync" or "PurgeAsync"
            or "IsSilentAsync" or nameof(IShopGrain.CountAsync);

    private InProcessTestCluster Build()
    {
        var builder = new InProcessTestClusterBuilder(1) { Options = { ConfigureFileLogging = false } };
        builder.AddThrottle(LimitBy.Concurrency("exports", 1, "1m", "user"));
        builder.ConfigureSilo((_, silo) => Shorten(silo.AddIncomingGrainCallFilter(HoldAsync).Services));
        builder.ConfigureClient(client => Shorten(client.Services));
        return ClusterPorts.Build(builder);
    }

    private void Shorten(IServiceCollection services)
    {
        services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Messaging, _clock);
        services.PostConfigure<SiloMessagingOptions>(messaging => messaging.ResponseTimeout = Short);
        services.PostConfigure<ClientMessagingOptions>(messaging => messaging.ResponseTimeout = Short);
        new CallFilter(NoteTimeoutAsync).AddTo(services);
    }

    private async Task HoldAsync(IIncomingGrainCallContext call)
    {
        if (IsHeld(call))
        {
            _arrived.Enqueue(call.MethodName);
            await _gate.Task;
        }

        await call.Invoke();
    }

    private async Task NoteTimeoutAsync(IOutgoingGrainCallContext call)
    {
        try
        {
            await call.Invoke();
        }
        catch (TimeoutException) when (IsHeld(call))
        {
            _timedOut.Enqueue(call.MethodName);
            throw;
        }
    }
}
