using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Local;

/// <content>Erases the buckets of a customer.</content>
internal sealed partial class LocalBuckets
{
    private delegate long? Lister(long start, int limit, int places, long now, List<(string Key, LimiterDecision Level)> found);

    /// <summary>Finds the buckets that may be the customer's, also under removed rules, and erases those that are, unless this is a dry run.</summary>
    public List<(string Owner, string Key)> Erase(CustomerKeys customer, bool isDryRun)
    {
        var found = new List<(string Owner, string Key)>();
        lock (_applying)
        {
            Apply();
            foreach (var (index, map) in _map.Maps.Concat(_resting).Index())
            {
                foreach (var key in KeysOf(map.List).Where(key => customer.MayHave(map.Rule.BucketsId, key)).ToArray())
                {
                    found.Add((map.Rule.BucketsId, key));
                    if (!isDryRun && customer.Has(map.Rule.BucketsId, key))
                    {
                        var call = index < _map.Maps.Length ? new BucketCall(_map.Set, index, key, 0).By(null) : BucketCall.ToResting(_map.Set, map.Rule, key);
                        map.Run(call, new EraseOp(), Clock.Now);
                    }
                }
            }
        }

        return found;
    }

    /// <summary>Returns the calls that erase the buckets with inline limits that may be the customer's.</summary>
    public List<InlineCall> FindInline(CustomerKeys customer) =>
    [
        .. from counted in Inline.Counts()
           let space = counted.Name[InlineCall.CountedAs("").Length..]
           from key in KeysOf(Inline.Of(InlineCall.Look(space, "")).List)
           where customer.MayHave(counted.Name, key)
           select InlineCall.Forget(space, key),
    ];

    private IEnumerable<string> KeysOf(Lister list)
    {
        var page = new List<(string Key, LimiterDecision Level)>();
        for (long? next = 0; next is { } start; page.Clear())
        {
            next = list(start, IBucketList.MaxPage, IBucketList.MaxPage * PlacesToList, Clock.Now, page);
            foreach (var (key, _) in page)
            {
                yield return key;
            }
        }
    }
}
