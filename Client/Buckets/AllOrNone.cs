using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Client.Buckets;

/// <summary>Answers requests as if one came after the other, each with all of its permits or none.</summary>
/// <remarks>
/// All buckets are asked at once, and the grants of refused requests go back. A later request that was refused only for lack of such permits is
/// asked again, with those behind it in its buckets. The first request of a round is always final, and most batches need one round.
/// </remarks>
/// <param name="dispatcher">Asks the buckets.</param>
/// <param name="clock">The time for rules without buckets.</param>
/// <param name="calls">The calls of all requests.</param>
/// <param name="mode">Only rules of this mode are asked.</param>
/// <param name="maxWaitTicks">The longest delay that the callers accept.</param>
internal sealed class AllOrNone(Dispatcher dispatcher, MonotonicClock clock, BucketCall[] calls, RuleMode mode, long maxWaitTicks = 0)
{
    private (BucketSupply? Supply, long Reports)[]? _sources;

    /// <summary>The answer to each call of the mode.</summary>
    public Answer<LimiterDecision>[] Answers { get; } = new Answer<LimiterDecision>[calls.Length];

    /// <summary>Answers the requests by their enforced rules.</summary>
    public async Task AcquireAsync(Range[] requests)
    {
        do
        {
            await AskAsync(requests).ConfigureAwait(false);
            requests = Array.Exists(requests, IsRefusedInPart) ? await ReviewAsync(requests).ConfigureAwait(false) : [];
        }
        while (requests.Length > 0);
    }

    /// <summary>Asks the shadow rules of requests while their enforced rules decide. Only allowed requests keep these permits.</summary>
    public async Task ShadowAsync(Range[] requests, AllOrNone enforced, Task deciding)
    {
        await Task.WhenAll(AskAsync(requests), deciding).ConfigureAwait(false);
        var byOutcome = requests.ToLookup(enforced.IsRefused);
        var present = await GiveBackAsync([.. byOutcome[true].SelectMany(PlacesOf)]).ConfigureAwait(false);
        await AskAsync([.. byOutcome[false].SelectMany(PlacesOf).Where(i => IsRefusal(i) && present.ContainsKey(NameOf(i))).Select(i => i..(i + 1))])
            .ConfigureAwait(false);
        foreach (var i in PlacesOf(Range.All).Where(i => Answers[i].IsStale))
        {
            // The rule was removed during the call, so it must not affect the answer.
            Answers[i] = Answer<LimiterDecision>.Failed(Failure.Of(FailureReason.RulesDiffer));
        }
    }

    public bool IsRefused(Range request)
    {
        for (var (i, count) = request.GetOffsetAndLength(calls.Length); count > 0; i++, count--)
        {
            if (calls[i].Rule.Mode == mode && Stops(i))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the indexes of a request's calls of the mode.</summary>
    public IEnumerable<int> PlacesOf(Range request) => Enumerable.Range(0, calls.Length).Take(request).Where(i => calls[i].Rule.Mode == mode);

    /// <summary>Gives the permits of calls back, the newest first. Their answers then show the state of their buckets.</summary>
    /// <returns>The state of each bucket that took permits back.</returns>
    public async Task<Dictionary<GrainCache.Name, LimiterDecision>> GiveBackAsync(List<int> places)
    {
        var (granted, returned) = (places.FindAll(i => PermitsOf(i) > 0), new Answer<LimiterDecision>[calls.Length]);
        var dispatch = new Dispatch(dispatcher, returned);
        granted.Reverse();
        foreach (var i in granted)
        {
            if (_sources?[i] is ({ } supply, var reports) && supply.TryPutBack(PermitsOf(i), reports))
            {
                returned[i] = new(Answers[i].Value.Plus(PermitsOf(i)).With(default));
            }
            else if (calls[i].Rule.Limit.HasBuckets)
            {
                dispatch.Add(NameOf(i), new(dispatcher.Grains.Find(calls[i]), calls[i]) { Place = i, Return = ReturnOp.Of(Answers[i].Value) });
            }
            else
            {
                returned[i] = new(Answers[i].Value.With(default));
            }
        }

        await dispatch.SendAsync().ConfigureAwait(false);
        var present = granted.Where(i => returned[i].IsAnswered).GroupBy(NameOf, i => returned[i].Value)
            .ToDictionary(bucket => bucket.Key, bucket => bucket.MaxBy(state => state.Remaining));
        foreach (var i in places.Where(i => Answers[i].IsAnswered))
        {
            var answer = Answers[i].Value;
            Answers[i] = new(present.TryGetValue(NameOf(i), out var state) && (answer.IsAllowed || state.Remaining >= calls[i].Permits) ? state
                : answer.IsAllowed ? LimiterDecision.Allowed(answer.Limit, answer.Remaining, 0, answer.ResetAfterTicks, default)
                : answer);
        }

        return present;
    }

    private GrainCache.Name NameOf(int place) => dispatcher.Grains.NameOf(calls[place]);

    private long PermitsOf(int place) => Answers[place].Value.Grant.Permits;

    private bool Stops(int place) => Answers[place].Stops(calls[place].Rule);

    private bool IsRefusal(int place) => Answers[place] is { IsAnswered: true, Value.IsAllowed: false };

    private bool IsRefusedInPart(Range request) => calls.AsSpan(request).Length > 1 && IsRefused(request) && PlacesOf(request).Any(i => PermitsOf(i) > 0);

    private Task AskAsync(Range[] requests)
    {
        var dispatch = new Dispatch(dispatcher, Answers);
        foreach (var request in requests)
        {
            var (start, count) = request.GetOffsetAndLength(calls.Length);
            var isFree = count > 1 && maxWaitTicks == 0 && mode == RuleMode.Enforce;
            for (var i = start; i < start + count; i++)
            {
                _sources?[i] = default;
                isFree = isFree && !dispatch.Has(NameOf(i));
            }

            for (var i = isFree && dispatcher.TryAcquireAll(calls.AsSpan(request), Answers.AsSpan(request), withShadows: false) ? count : 0; i < count; i++)
            {
                Ask(dispatch, start + i, isShared: count > 1);
            }
        }

        return dispatch.SendAsync();
    }

    private void Ask(Dispatch dispatch, int place, bool isShared)
    {
        // A call that has failed in an earlier round may have taken permits, and has used its time.
        ref readonly var call = ref calls[place];
        if (call.Rule.Mode != mode || Answers[place].Error is not null)
        {
            return;
        }

        KnownBucket? bucket = null;
        var name = NameOf(place);
        if ((!call.Rule.Limit.HasBuckets || (maxWaitTicks == 0 && !dispatch.Has(name))) && dispatcher.TryAcquire(call, clock, out var decision, out bucket, out var source))
        {
            Answers[place] = new(decision);
            if (isShared && source.Supply is not null)
            {
                (_sources ??= new (BucketSupply?, long)[calls.Length])[place] = source;
            }
        }
        else
        {
            dispatch.Add(name, new(bucket ?? dispatcher.Grains.Find(call), call) { Place = place, MaxWaitTicks = maxWaitTicks });
        }
    }

    /// <summary>Gives back the permits of refused requests, and of those that must be asked again.</summary>
    /// <returns>The requests to ask again.</returns>
    private async Task<Range[]> ReviewAsync(Range[] requests)
    {
        // The permits that go back to each bucket, and the buckets in which an earlier request is asked again.
        var (surplus, undecided) = (new Dictionary<GrainCache.Name, long>(), new HashSet<GrainCache.Name>());
        var (again, back) = (new List<Range>(), new List<int>());
        foreach (var request in requests)
        {
            List<int> places = [.. PlacesOf(request)];
            if (!IsRefused(request) && !places.Exists(i => undecided.Contains(NameOf(i))))
            {
                places.FindAll(i => Answers[i].IsAnswered).ForEach(i => Answers[i] = new(Answers[i].Value.Plus(surplus.GetValueOrDefault(NameOf(i)))));
                continue;
            }

            if (!places.Exists(i => Stops(i) && (!IsRefusal(i) || surplus.GetValueOrDefault(NameOf(i)) == 0)))
            {
                again.Add(request);
                undecided.UnionWith(places.Select(NameOf));
            }

            // A refusal that did not depend on such permits must stand, whatever comes back later.
            back.AddRange(places.Where(i => !IsRefusal(i) || surplus.GetValueOrDefault(NameOf(i)) > 0));
            places.ForEach(i => surplus[NameOf(i)] = surplus.GetValueOrDefault(NameOf(i)) + PermitsOf(i));
        }

        await GiveBackAsync(back).ConfigureAwait(false);
        return [.. again];
    }
}
