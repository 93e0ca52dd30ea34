using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Usage;

namespace Throttle.Tests.AspNetCore.Examples;

public sealed class DecoratorTests
{
    [Fact]
    public async Task Decorator_OfTheManual_CountsTheCallsOfTheEngine()
    {
        var services = new ServiceCollection().AddLogging();

        // snippet: register a decorator
        services.AddThrottle(LimitBy.SlidingLog("daily", 100, "1d", "user"));
        services.AddSingleton<IThrottle, CountingThrottle>();

        // end snippet
        await using var provider = services.BuildServiceProvider();
        var throttle = provider.GetRequiredService<IThrottle>();

        Assert.Equal(99, (await throttle.AcquireAsync([("user", "ada")])).Remaining);
        Assert.Equal(1, Assert.IsType<CountingThrottle>(throttle).Calls);
    }

    [Theory]
    [InlineData(typeof(NeedyThrottle<IWorkQueues>), ServiceLifetime.Singleton)]
    [InlineData(typeof(NeedyThrottle<IUsage>), ServiceLifetime.Singleton)]
    [InlineData(typeof(NeedyThrottle<IUsage>), ServiceLifetime.Transient)]
    public async Task Decorator_ThatNeedsAServiceAboveIt_GetsAnErrorInsteadOfAHang(Type decorator, ServiceLifetime lifetime)
    {
        var services = new ServiceCollection().AddLogging();
        services.AddThrottle(LimitBy.SlidingLog("daily", 100, "1d", "user"));
        services.Add(new ServiceDescriptor(typeof(IThrottle), decorator, lifetime));
        await using var provider = services.BuildServiceProvider();

        var resolving = Task.Run(provider.GetRequiredService<IThrottle>).WaitAsync(Patience.OfTest);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => resolving);
        Assert.Contains("circular dependency", error.Message, StringComparison.Ordinal);
    }

    // snippet: decorator
    internal sealed class CountingThrottle(LocalThrottle engine) : DelegatingThrottle
    {
        private long _calls;

        public long Calls => Interlocked.Read(ref _calls);

        protected override IThrottle Inner => engine;

        public override ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default)
        {
            Interlocked.Increment(ref _calls);
            return base.AcquireAsync(request, cancellationToken);
        }
    }

    // end snippet
    private sealed class NeedyThrottle<TService>(LocalThrottle engine, TService service) : DelegatingThrottle
    {
        public TService Service => service;

        protected override IThrottle Inner => engine;
    }
}
