using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Budgets;
using Throttle.Server.Access;
using Throttle.Server.Envoy;
using Throttle.Server.Quotas.Protocol;

namespace Throttle.Server.Quotas;

/// <summary>The connection of one proxy, with the buckets for which it wants quotas. Only the assigner's turn uses the buckets.</summary>
/// <param name="caller">The proxy's identity; null if it has none.</param>
/// <param name="all">The memory for the buckets of all streams.</param>
/// <param name="maxBytes">The room for buckets. Each counts as the size of its id, and <see cref="BucketBytes"/>.</param>
internal sealed class QuotaStream(CallerIdentity? caller, BucketMemory all, long maxBytes = QuotaGrpc.MaxMessageBytes / 2)
{
    private const int BucketBytes = 256;

    // A subscription keeps its id in several forms, as UTF-16.
    private const int HeapFactor = 6;

    private readonly MemoryShare _memory = new(all);
    private readonly Dictionary<string, QuotaSubscription> _subscriptions = new(StringComparer.Ordinal);
    private long _bytes;

    public CallerIdentity? Caller => caller;

    /// <summary>The domain of the first message; empty before that.</summary>
    public string Domain { get; set; } = "";

    public QuotaOutbox Outbox { get; } = new();

    public IReadOnlyCollection<QuotaSubscription> Subscriptions => _subscriptions.Values;

    /// <summary>Whether unused buckets should go at once, to leave room for new ones.</summary>
    public bool IsCrowded => _bytes > maxBytes / 2 || all.IsShort;

    /// <summary>Counts a report. A bucket that is too large or finds no room is denied while it is in use, and then abandoned.</summary>
    /// <returns>The bucket's subscription; null if it has none.</returns>
    public QuotaSubscription? Report(RateLimitQuotaUsageReports.Types.BucketQuotaUsage usage, long now)
    {
        // Envoy ignores an answer without an id.
        if (usage.BucketId is not { Bucket.Count: > 0 } id)
        {
            return null;
        }

        var subscription = Subscribe(id, now);
        if (subscription is not null)
        {
            subscription.Report(usage, now);
        }
        else if (usage is { NumRequestsAllowed: 0, NumRequestsDenied: 0 })
        {
            Outbox.Abandon(id);
        }
        else
        {
            Outbox.Deny(id);
        }

        return subscription;
    }

    /// <summary>Ends a subscription, here and in the proxy.</summary>
    public void Abandon(QuotaSubscription subscription)
    {
        _subscriptions.Remove(subscription.Key);
        Count(-SizeOf(subscription.Bucket));
        Outbox.Abandon(subscription.Bucket);
    }

    private static long SizeOf(BucketId id) => id.CalculateSize() + BucketBytes;

    private void Count(long bytes)
    {
        _bytes += bytes;
        _memory.AddKeys(HeapFactor * bytes);
    }

    private QuotaSubscription? Subscribe(BucketId id, long now)
    {
        if (id.Bucket.Count > EnvoyConfig.MaxEntries || id.Bucket.Values.Any(value => value.Length > AttributeNames.MaxValueLength))
        {
            return null;
        }

        EnvoyEntry[] entries = [.. id.Bucket.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => new EnvoyEntry(pair.Key, pair.Value))];
        var key = BucketKey.Of([.. entries.SelectMany(entry => new[] { entry.Key, entry.Value })]);
        if (!_subscriptions.TryGetValue(key, out var subscription) && _bytes + SizeOf(id) <= maxBytes && _memory.HasRoomForKey)
        {
            Count(SizeOf(id));
            _subscriptions.Add(key, subscription = new(this, id, new(entries), key, now));
        }

        return subscription;
    }
}
