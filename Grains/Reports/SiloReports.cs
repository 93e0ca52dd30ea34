using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Engine;
using Throttle.Core.Regions;
using Throttle.Core.Time;
using Throttle.Core.Usage;
using Throttle.Grains.Membership;
using Throttle.Grains.Outages;
using Throttle.Grains.Ownership;
using Throttle.Grains.Shards;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Reports;

/// <summary>Describes this silo and its recent decisions, for operators.</summary>
internal sealed class SiloReports(
    SiloContext context, OwnedBuckets buckets, ThrottleInstruments instruments, PeerLinks links, ShardHomes homes, FaultWatch faults,
    IServiceProvider services)
{
    private static readonly string Version =
        typeof(SiloReports).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    private readonly long _startedAt = context.Clock.Now;

    /// <summary>The recent decisions; null if the silo does not remember them.</summary>
    public DecisionMonitor? Monitor { get; } = instruments.Usage.Monitor;

    /// <summary>Describes the silo.</summary>
    public SiloDetailsWire Describe()
    {
        var lately = SeriesQuery.Before(null, SeriesQuery.MostSeconds, context.Clock.Now + Ticks.PerSecond);
        var (good, failed) = (context.Storage.Writes.Read(lately, isSuccess: true), context.Storage.Writes.Read(lately, isSuccess: false));
        var peers = services.GetService<IPeerExchange>()?.Peers ?? [];
        return new(
            Version,
            _startedAt,
            context.Rules.Current.Version,
            buckets.Count,
            good.Sum() + failed.Sum(),
            failed.Sum(),
            [.. good.Zip(failed, (a, b) => a + b)],
            [.. peers.Select(peer => peer.Name)],
            [.. peers.Select(peer => peer.Behind)])
        {
            StorageProblem = services.GetService<IStoreHealth>()?.Problem,
            Heartbeats = services.GetService<IStoreHealth>()?.Heartbeats,
            Unreachable = links.Unreachable,
            Reached = Array.FindAll(homes.Staying, host => links.Answers.GetValueOrDefault(host) is { IsFaulty: false }),
            IsFaulty = faults.Fault is not null,
        };
    }

    /// <summary>Returns the decisions over time; null if the silo does not remember them. The other methods do the same.</summary>
    public SeriesWire? ReadSeries(SeriesQuery query) => Monitor is { } monitor ? SeriesWire.From(monitor.Read(query)) : null;

    /// <inheritdoc cref="DecisionMonitor.ReadTop"/>
    public TopWire? ReadTop(string? rule, UsageOutcome outcome, int most) => Monitor is { } monitor ? TopWire.From(monitor.ReadTop(rule, outcome, most)) : null;

    /// <inheritdoc cref="DecisionMonitor.ReadRefusals"/>
    public RefusalsWire? ReadRefusals(string? rule, string? key, long second) =>
        Monitor is { } monitor ? RefusalsWire.From(monitor.ReadRefusals(rule, key, second)) : null;

    /// <inheritdoc cref="DecisionMonitor.Watch"/>
    public DecisionWire[]? Watch(string rule, string key) => Monitor is { } monitor ? [.. monitor.Watch(rule, key).Select(DecisionWire.From)] : null;
}
