using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Engine;

/// <summary>
/// Runs the engine contract, and decides each request for one bucket by a plain grain call. The call tells neither the version of the rules
/// nor the key's limit, so the grain must find overrides, plans, blocks and lockouts by itself.
/// </summary>
[Trait("Category", "Exhaustive")]
public sealed class GrainCallEngineTests(GrainCallEngineTests.Grains shared) : EngineContract, IClassFixture<GrainCallEngineTests.Grains>
{
    protected override async Task<EngineHarness> StartAsync(params Rule[] rules)
    {
        await shared.Cluster.UseAsync(rules);
        return new ClusterHarness(shared.Cluster, shared.Cluster.Throttle, shared.Cluster.Rules);
    }

    public sealed class Grains : IAsyncLifetime
    {
        public ThrottleCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() => Cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Throttle = Create });

        public async Task DisposeAsync() => await Cluster.DisposeAsync();

        private static ThrottleEngine Create(IServiceProvider services) => new(
            services.GetRequiredService<IRules>(),
            new GrainBuckets(services.GetRequiredService<IGrainFactory>(), services.GetRequiredService<ClusterThrottle>().Buckets),
            new MonotonicClock(services.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.Grains)),
            new(services));
    }

    /// <summary>Asks the grains as an application does. All-or-none, ids, holds and returns are not part of a grain call.</summary>
    private sealed class GrainBuckets(IGrainFactory grains, IBuckets others) : IBuckets
    {
        public async ValueTask<Answer<LimiterDecision>> AcquireAsync(BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
        {
            if (Find(call) is not { } grain)
            {
                return await others.AcquireAsync(call, maxWaitTicks, waitUntilDue, cancellationToken);
            }

            // A lease has no instant that could be reserved, so a throttle always waits for it.
            var (maxWait, waits) = (Ticks.ToTimeSpan(maxWaitTicks), (waitUntilDue || call.Rule.Limit is ConcurrencySpec) && maxWaitTicks > 0 && call.Permits > 0);
            try
            {
                return (waits
                    ? await grain.WaitForPermitsAsync(call.Permits, maxWait, call.Caller, cancellationToken)
                    : await grain.AcquireAsync(call.Permits, maxWait, caller: call.Caller, cancellationToken: cancellationToken)).ToAnswer();
            }
            catch (ArgumentException e) when (e.Message.StartsWith("There is no rule", StringComparison.Ordinal))
            {
                // The rule was removed during the wait. A grain has no other rules to match.
                return Answer<LimiterDecision>.Stale;
            }
        }

        public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            others.AcquireAllAsync(calls, maxWaitTicks, waitUntilDue, cancellationToken);

        public async ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken) =>
            op is PeekOp && Find(call) is { } grain
                ? (await grain.RunAsync(OpWire.From(op), caller: call.Caller, cancellationToken: cancellationToken)).ToAnswer(op)
                : await others.RunAsync(call, op, cancellationToken);

        private IBucketGrain? Find(in BucketCall call) =>
            call.IsToResting || (call.Rule.Key.Count == 0 && call.Key.Length > 0) ? null
            : call.Rule.Limit is QueueSpec ? grains.GetLeakyBucket(call.Rule.Id, call.Key)
            : grains.GetTokenBucket(call.Rule.Id, call.Key);
    }
}
