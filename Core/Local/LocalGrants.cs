using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Local;

/// <summary>
/// The seconds of the latest grants by <see cref="FallbackBuckets"/>, for refunds that name only an instant. Safe for concurrent use.
/// </summary>
internal sealed class LocalGrants
{
    private const int MostKept = 50_000;
    private const int CharactersOfOne = 64;

    private readonly RecentCache<(string Rule, string Key, long Second), string> _seconds = new(MostKept)
    {
        PlacesOf = static grant => 1 + (grant.Key.Length / CharactersOfOne),
    };

    public void Add(in BucketCall call, in Grant grant)
    {
        if (grant.Permits > 0)
        {
            _seconds.Add((call.Rule.BucketsId, call.Key, grant.ValidAt / Ticks.PerSecond), "");
        }
    }

    public bool Contains(in BucketCall call, long validAt) =>
        _seconds.Find((call.Rule.BucketsId, call.Key, validAt / Ticks.PerSecond)) is not null;
}
