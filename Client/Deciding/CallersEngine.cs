using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Deciding;

/// <summary>The engine of the client or silo that created a grain reference. Safe for concurrent use.</summary>
/// <remarks>It runs in the caller's process, because retries and <c>on-error</c> must work when the silo of the grain dies.</remarks>
/// <param name="services">The services that have the engine.</param>
/// <param name="onDemand">The owner of these services; null if they are the host's own.</param>
internal sealed class CallersEngine(IServiceProvider services, OnDemandClient? onDemand)
{
    private static readonly ConditionalWeakTable<IServiceProvider, Lazy<Task<CallersEngine>>> Engines = [];

    public ClusterThrottle Throttle { get; } = services.GetRequiredService<ClusterThrottle>();

    public ClusterRules Rules { get; } = services.GetRequiredService<ClusterRules>();

    /// <summary>Returns the engine of the reference's host, and starts one if the host has none.</summary>
    /// <exception cref="ArgumentException">The grain is no reference of Orleans.</exception>
    public static Task<CallersEngine> OfAsync(ITokenBucketGrain grain)
    {
        ArgumentNullException.ThrowIfNull(grain);
        var host = CallersRules.ServicesOf(grain) ?? throw new ArgumentException(
            "The grain does not come from an IGrainFactory. In a test without a cluster, use IThrottle and FakeThrottle.", nameof(grain));
        return Engines.GetValue(host, static host => new(() => StartAsync(host))).Value;
    }

    /// <summary>Returns the rules of the host, or of an engine that was started for it; null if neither knows them.</summary>
    public static async ValueTask<ClusterRules?> FindRulesAsync(IAddressable grain)
    {
        if (CallersRules.ServicesOf(grain) is not { } host || !Engines.TryGetValue(host, out var starting))
        {
            return CallersRules.Of(grain);
        }

        var engine = await starting.Value.ConfigureAwait(false);
        return engine.Rules.Ready.IsCompleted ? engine.Rules : null;
    }

    public async ValueTask<Decision> DecideAsync(
        ITokenBucketGrain grain, ThrottleRequest request, string? plan, CancellationToken cancellationToken)
    {
        if (!await Throttle.Starting.IsReadyAsync(cancellationToken).ConfigureAwait(false))
        {
            return Throttle.Starting.Decide(request);
        }

        var complete = GrainRequests.Complete(Rules.Current, grain, request, plan);
        var decision = await Throttle.AcquireAsync(complete, cancellationToken).ConfigureAwait(false);
        if (onDemand is { IsStopping: true })
        {
            await onDemand.ReportUsageAsync().ConfigureAwait(false);
        }

        return decision;
    }

    /// <exception cref="FailureException">The bucket could not be read.</exception>
    public async ValueTask<BucketLevel> InspectAsync(ITokenBucketGrain grain, CancellationToken cancellationToken)
    {
        if (!await Throttle.Starting.IsReadyAsync(cancellationToken).ConfigureAwait(false))
        {
            throw new FailureException(StartingThrottle.NotConnected);
        }

        var (rule, key) = GrainRequests.BucketOf(Rules.Current, grain);
        var state = await Throttle.InspectAsync(rule.Id, key, cancellationToken).ConfigureAwait(false)
            ?? throw new UnknownRuleException(rule.Id, Rules.Current);
        if (state.Error is { } error)
        {
            throw new FailureException(error);
        }

        return new(state.Limiter.Limit, state.Limiter.Remaining, state.ResetAfter);
    }

    private static Task<CallersEngine> StartAsync(IServiceProvider host)
    {
        // The engine's loops must not inherit the first caller's grain, trace or RequestContext.
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(() => Start(host), CancellationToken.None);
        }
    }

    private static CallersEngine Start(IServiceProvider host)
    {
        if (host.GetService<ClusterThrottle>() is not null)
        {
            return new(host, onDemand: null);
        }

        var client = new OnDemandClient(host);
        client.Start();
        return client.Engine;
    }
}
