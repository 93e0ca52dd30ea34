using Throttle.Core.Time;
using Throttle.Server.Envoy;
using Throttle.Server.Quotas.Protocol;

namespace Throttle.Server.Quotas;

/// <summary>A bucket for which a proxy wants a quota, with its recent demand. Only the assigner's turn uses it.</summary>
internal sealed class QuotaSubscription(QuotaStream stream, BucketId bucket, EnvoyDescriptor descriptor, string key, long now)
{
    // Envoy reports at this interval, whatever its configuration says.
    private const long ReportTicks = 5 * Ticks.PerSecond;
    private const long IdleTicks = 30 * Ticks.PerSecond;
    private const long MissedReports = 12;

    private long _intervalTicks = ReportTicks;
    private long _usedAt = now;
    private long? _reportedAt;
    private bool _wasUnlimited;

    public QuotaStream Stream => stream;

    public BucketId Bucket => bucket;

    public EnvoyDescriptor Descriptor => descriptor;

    /// <summary>Identifies the bucket within its stream.</summary>
    public string Key => key;

    public QuotaAccount Account { get; } = new();

    /// <summary>The buckets that paid for the last quota.</summary>
    public QuotaSource[] Sources { get; set; } = [];

    /// <summary>The requests of the last quota; null if there is none, or if it allows all.</summary>
    public long? Assigned { get; private set; }

    /// <summary>Whether the last quota replaced one whose use was unknown, so that the proxy may have less than the account's credit.</summary>
    public bool IsToppedUp { get; private set; }

    /// <summary>Whether a report has just come, so that the account knows what is unused.</summary>
    public bool HasReported { get; set; }

    /// <summary>The requests, allowed or not, that are expected between two reports.</summary>
    public long Demand { get; private set; }

    /// <summary>The demand, with room to grow.</summary>
    public long Need => Demand + (Demand / 2);

    /// <summary>The instant at which a quota below the demand will be used up; <see cref="Ticks.Never"/> for any other quota.</summary>
    public long RunsOutAt { get; private set; } = Ticks.Never;

    public bool IsIdle(long at) => Demand == 0 && at - _usedAt >= IdleTicks;

    /// <summary>Whether even a bucket that its rules refuse has been unused for too long.</summary>
    public bool IsForgotten(long at) => Demand == 0 && at - _usedAt >= Ticks.PerDay;

    public bool IsSilent(long at) => at - _reportedAt > MissedReports * _intervalTicks;

    /// <summary>Counts the requests since the last report.</summary>
    public void Report(RateLimitQuotaUsageReports.Types.BucketQuotaUsage usage, long at)
    {
        var allowed = (long)Math.Min(usage.NumRequestsAllowed, uint.MaxValue);
        var asked = allowed + (long)Math.Min(usage.NumRequestsDenied, uint.MaxValue);
        var elapsed = Math.Clamp(usage.TimeElapsed?.Seconds ?? 0, 0, 3_600) * Ticks.PerSecond;

        // A bucket that is older than its first report comes from an earlier stream, which paid for these requests.
        // Requests from before a new limit are no debt under it.
        Account.Use(_reportedAt is null && elapsed > 0 ? 0 : _wasUnlimited && Assigned is not null ? Math.Min(allowed, Account.Credit) : allowed);
        _intervalTicks = Math.Max(elapsed, ReportTicks);
        Demand = elapsed is > 0 and < ReportTicks ? asked * ReportTicks / elapsed : asked;
        (_reportedAt, _usedAt, _wasUnlimited, HasReported) = (at, asked > 0 ? at : _usedAt, false, true);
    }

    /// <summary>Sends a quota, which replaces the rest of the last one.</summary>
    /// <param name="requests">The requests that may pass; null for all.</param>
    /// <param name="at">The current instant.</param>
    public void Assign(long? requests, long at)
    {
        (Assigned, IsToppedUp) = (requests, !HasReported);
        _wasUnlimited |= requests is null;
        RunsOutAt = requests < Demand ? at + (long)((Int128)requests.Value * _intervalTicks / Demand) : Ticks.Never;
        stream.Outbox.Assign(bucket, requests, at);
    }
}
