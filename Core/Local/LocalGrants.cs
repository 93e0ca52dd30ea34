using System.Runtime.CompilerServices;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Local;

/// <summary>The instants of recent grants, by bucket, for calls that name nothing else. Safe for concurrent use.</summary>
internal sealed class LocalGrants
{
    private const int MostKept = 50_000;
    private const int CharactersOfOne = 64;

    // The latest grant for each instant with the first mark, and for each whole second. An entry without a rule stands for all buckets.
    private readonly RecentCache<(string Rule, string Key, long Told), StrongBox<long>> _latest = new(MostKept)
    {
        PlacesOf = static grant => 1 + (grant.Key.Length / CharactersOfOne),
    };

    public void Add(in BucketCall call, in Grant grant)
    {
        if (grant.Permits > 0)
        {
            var marked = InstantMarks.Marked(grant.ValidAt, mark: 0);
            _latest.Add((call.Rule.BucketsId, call.Key, marked), new()).Value = grant.ValidAt;
            _latest.Add((call.Rule.BucketsId, call.Key, SecondOf(marked)), new()).Value = grant.ValidAt;
            _latest.Add(("", "", marked), new());
        }
    }

    /// <summary>Whether any bucket has told a caller this instant.</summary>
    public bool HasAnyAt(long told) => _latest.Find(("", "", told)) is not null;

    /// <summary>Returns a caller's grant with its exact instant, as far as that is known; null if it is none of these.</summary>
    public Grant? Find(in BucketCall call, in Grant grant)
    {
        var named = grant.ValidAt;
        var told = InstantMarks.WithMark(named, mark: 0);
        if (InstantMarks.MarkOf(named) is not null && _latest.Find((call.Rule.BucketsId, call.Key, told))?.Value is { } exact)
        {
            return grant with { ValidAt = exact };
        }

        // Another rule of the request may have granted a later instant. Or the caller has dropped decimals, and the mark with them.
        var mayBeLocal = LocalInstant.IsLocal(named) || InstantMarks.MayHaveLostMark(named);
        return mayBeLocal && _latest.Find((call.Rule.BucketsId, call.Key, SecondOf(named))) is not null ? grant : null;
    }

    private static long SecondOf(long instant) => instant - (instant % Ticks.PerSecond);
}
