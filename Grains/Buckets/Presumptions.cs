using System.Diagnostics.Metrics;
using System.Globalization;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Buckets;

/// <summary>Decides which new buckets are presumed used after a loss, and tells the operator. Safe for concurrent use.</summary>
internal sealed class Presumptions : IHealthWarning
{
    private const long WarningTicks = 5 * TimeSpan.TicksPerMinute;

    private readonly SiloContext _silo;
    private readonly ClusterLosses _losses;
    private readonly Counter<long> _refusals;

    public Presumptions(SiloContext silo, ClusterLosses losses, ThrottleInstruments instruments)
    {
        _silo = silo;
        _losses = losses;
        var meter = instruments.Meter;
        _refusals = meter.CreateCounter<long>(
            "throttle.presumed.refusals", "{request}", "Refusals of buckets that are presumed used, by rule.");
        meter.CreateObservableGauge(
            "throttle.loss.time", () => UnixSecondsOf(losses.LatestLoss), "s", "The latest loss of buckets in memory; 0 for none.");
        meter.CreateObservableGauge("throttle.presumed.until", MeasureEnds, "s", "The end of the presumed use after that loss, by rule.");
    }

    public string? Warning
    {
        get
        {
            var lostAt = _losses.LatestLoss;
            var end = ListEnds().Max(rule => (long?)rule.End);
            if (end is null && _silo.Clock.Now - lostAt > WarningTicks)
            {
                return null;
            }

            var outcome = end switch
            {
                null => "",
                Ticks.Never => " Limits that fail closed presume them used, some until their keys are reset.",
                _ => $" Limits that fail closed presume them used until {TextOf(end.Value)} at the latest.",
            };
            return $"A server's buckets in memory were lost at {TextOf(lostAt)}.{outcome}";
        }
    }

    /// <summary>Returns the instant of the latest loss that may have hit a key; 0 for none.</summary>
    /// <param name="shard">The key's open shard; null for a queue, which may have been on any silo.</param>
    public long LossOf(Shard? shard) => shard?.LostAt ?? _losses.LatestLoss;

    /// <summary>Whether the rule of a key answers this loss with a presumption.</summary>
    public bool Holds(Rule rule, long lostAt) => lostAt > 0 && rule.PresumesUse() && _silo.Rules.MemorySince.Of(rule) <= lostAt;

    /// <summary>Returns the bucket of a key without a state; null if it starts full.</summary>
    public Bucket? Create(Rule rule, long lostAt, long now) =>
        TimeLeft(rule, lostAt, now) > 0 ? PresumedUse.Create(rule.Limit, lostAt, now) : null;

    /// <summary>Returns the most ticks for which keys without a state are still presumed used.</summary>
    public long TimeLeft(Rule rule, long lostAt, long now) =>
        Holds(rule, lostAt) ? Math.Max(0, Ticks.Add(lostAt, rule.Limit.RefillTicks) - now) : 0;

    /// <summary>Counts a refusal if the bucket still lacks presumed permits. Call it under the owner's lock.</summary>
    public void CountRefusal(BucketOwner owner, long now)
    {
        if (owner.Key.Rule is { } rule && PresumedUse.EndOf(rule.Limit, owner.Durable.PresumedAt, now) is not null)
        {
            _refusals.Add(1, TagOf(rule));
        }
    }

    private static KeyValuePair<string, object?> TagOf(Rule rule) => new("rule", rule.Id);

    private static long UnixSecondsOf(long ticks) => Math.Max(0, Ticks.ToInstant(ticks).ToUnixTimeSeconds());

    private static string TextOf(long ticks) => Ticks.ToInstant(ticks).ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    private IEnumerable<Measurement<long>> MeasureEnds()
    {
        // A rate misses the first events of a series that begins with them.
        foreach (var rule in _silo.Rules.Current.Rules.Where(rule => rule.PresumesUse()))
        {
            _refusals.Add(0, TagOf(rule));
        }

        return ListEnds().Select(each => new Measurement<long>(UnixSecondsOf(each.End), TagOf(each.Rule)));
    }

    private IEnumerable<(Rule Rule, long End)> ListEnds()
    {
        var lostAt = _losses.LatestLoss;
        foreach (var rule in _silo.Rules.Current.Rules.Where(rule => rule.Mode != RuleMode.Off && Holds(rule, lostAt)))
        {
            if (rule.AllLimits.Where(limit => limit.HasBuckets).Max(limit => PresumedUse.EndOf(limit, lostAt, _silo.Clock.Now)) is { } end)
            {
                yield return (rule, end);
            }
        }
    }
}
