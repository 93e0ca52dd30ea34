using System.Globalization;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Time;

namespace Throttle.Server.Http;

/// <summary>The reason why a bucket lacks permits that its key may never have used.</summary>
/// <param name="LostAt">The instant of the loss, in ticks.</param>
/// <param name="Until">The instant at which these permits are back, in ticks.</param>
internal sealed record Presumption(long LostAt, long Until)
{
    /// <returns>Null if the bucket lacks no such permits.</returns>
    public static Presumption? Of(Standing? standing, long now) =>
        standing is { Limit: { } limit } && PresumedUse.EndOf(limit, standing.PresumedAt, now) is { } until
            ? new(standing.PresumedAt, until)
            : null;

    /// <summary>Leaves out the lease that stands for the presumed permits, because nobody holds it.</summary>
    public Holders Filter(Holders holders) => holders with { Leases = [.. holders.Leases.Where(lease => lease.EndsAt != Until)] };

    public override string ToString()
    {
        var end = Until == Ticks.Never ? "" : $"until {TextOf(Until)}, or ";
        return $"The key may not have used these permits: its count was lost with a server at {TextOf(LostAt)}. "
            + $"The limit fails closed, so it presumes them used {end}until the key is reset.";
    }

    private static string TextOf(long ticks) => Ticks.ToInstant(ticks).ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);
}
