using System.Globalization;
using System.Net;
using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>The view that one sentinel has of a primary.</summary>
/// <param name="Primary">The address of the primary.</param>
/// <param name="Epoch">The number of the failover that chose it.</param>
/// <param name="IsPromoting">Whether this sentinel is about to promote a replica. A write to the old primary may then never reach that one.</param>
internal sealed record SentinelReport(EndPoint Primary, long Epoch, bool IsPromoting)
{
    /// <summary>Whether the replica is chosen, so that its promotion may come at any moment, or has come.</summary>
    public bool IsPromotionDue { get; init; }

    public static async Task<SentinelReport> ReadAsync(IServer sentinel, string serviceName)
    {
        // In this order: a promotion between the two answers shows as one that still runs. The first answer names the new address only much later.
        var (fields, address) = (sentinel.SentinelMasterAsync(serviceName), sentinel.SentinelGetMasterAddressByNameAsync(serviceName));
        address.Ignore();
        var state = (await fields.ConfigureAwait(false)).ToDictionary(StringComparer.Ordinal);
        var step = state.GetValueOrDefault("failover-state");
        var isDue = step is "send_slaveof_noone" or "wait_promotion";
        return new(
            await address.ConfigureAwait(false) ?? throw new RedisException("Sentinel names no primary."),
            long.Parse(state.GetValueOrDefault("config-epoch", "0"), CultureInfo.InvariantCulture),
            isDue || step is "select_slave")
        {
            IsPromotionDue = isDue,
        };
    }

    /// <summary>Returns the primary by the newest reports, of which there is at least one; null while it is being replaced.</summary>
    public static EndPoint? PrimaryOf(IReadOnlyCollection<SentinelReport> reports)
    {
        var newest = NewestOf(reports);
        return Array.Exists(newest, report => report.IsPromoting) ? null : newest[0].Primary;
    }

    /// <summary>Returns the reports of the latest failover, from at least one report.</summary>
    public static SentinelReport[] NewestOf(IReadOnlyCollection<SentinelReport> reports)
    {
        var epoch = reports.Max(report => report.Epoch);
        return [.. reports.Where(report => report.Epoch == epoch)];
    }
}
