using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Prefetching;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Requests on their way to the buckets, with their answers. Each request is a range of calls, one call for each of its rules.</summary>
internal sealed record BucketRequests(BucketCall[] Calls, Range[] Requests)
{
    /// <summary>The ranges of a single request.</summary>
    public static readonly Range[] One = [Range.All];

    // A timer cannot wait for much longer.
    private const long LongestTimerTicks = 40 * TimeSpan.TicksPerDay;

    /// <summary>The answer to each call.</summary>
    public Answer<LimiterDecision>[] Answers { get; init; } = new Answer<LimiterDecision>[Calls.Length];

    /// <summary>Whether this is one request with all of its rules. The engine has then tried its direct call already.</summary>
    public bool IsSingle => ReferenceEquals(Requests, One);

    /// <summary>The longest delay that the caller accepts. Only a single request can have one.</summary>
    public long MaxWaitTicks { get; init; }

    /// <summary>The instant at which a request that may wait was made, in ticks.</summary>
    public long AskedAt { get; init; }

    /// <summary>Whether to answer at the granted instant instead of at once.</summary>
    public bool WaitUntilDue { get; init; }

    /// <summary>The id of a single request; null if it has none.</summary>
    public OnceRequest? Once { get; init; }

    /// <summary>The rules of a single request that have an overflow, with their targets; null if there are none.</summary>
    public OverflowChains? Chains { get; init; }

    /// <summary>The calls and the first call of each chain. Equal requests have them for the same buckets.</summary>
    public IEnumerable<BucketCall> FirstCalls => Calls.Concat(Chains?.Heads.Select(head => head.Call) ?? []);

    /// <summary>The instant for which the chains must book their permits, in ticks; 0 for now.</summary>
    public long BookedFor { get; init; }

    /// <summary>Whether a rule or a chain stops a single request.</summary>
    public bool IsStopped => IsRefused(Range.All) || Chains?.IsRefused == true;

    /// <summary>Whether a stopped request could get its permits later.</summary>
    public bool CanWait => Where(Stops).TrueForAll(IsRefusal) && Chains?.Refusal is null or { IsAnswered: true };

    /// <summary>Whether a bucket did not answer.</summary>
    public bool HasFailure => Array.Exists(Answers, answer => answer.Error is not null) || Chains?.HasFailure == true;

    /// <summary>The longest delay of any answer, in ticks.</summary>
    public long DelayTicks => Answers.Select(answer => answer.Value.DelayTicks).Append(Chains?.DelayTicks ?? 0).Max();

    /// <summary>For each call, the prefetched permits that have answered it, and their earlier reports; null if there are none.</summary>
    public (PermitSupply? Prefetch, long Reports)[]? Sources { get; set; }

    /// <summary>Returns the indexes of a request's calls.</summary>
    public List<int> PlacesOf(Range request)
    {
        var (start, count) = request.GetOffsetAndLength(Calls.Length);
        return [.. Enumerable.Range(start, count)];
    }

    /// <summary>Returns the indexes of the calls that pass a test.</summary>
    public List<int> Where(Predicate<int> isMeant) => PlacesOf(Range.All).FindAll(isMeant);

    public (int Rule, string Key) BucketOf(int place) => Calls[place].Bucket;

    public long PermitsOf(int place) => Answers[place].Value.Grant.Permits;

    /// <inheritdoc cref="RuleAnswers.Stops"/>
    public bool Stops(int place) => Answers[place].Stops(Calls[place].Rule);

    /// <summary>Whether the bucket itself has refused, unlike one that has failed.</summary>
    public bool IsRefusal(int place) => Answers[place] is { IsAnswered: true, Value.IsAllowed: false };

    public bool IsRefused(Range request)
    {
        for (var (i, count) = request.GetOffsetAndLength(Calls.Length); count > 0; i++, count--)
        {
            if (Stops(i))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the same requests with only some of their calls, and without answers or chains.</summary>
    /// <param name="places">The indexes of these calls, in order.</param>
    public BucketRequests Only(List<int> places)
    {
        int Rank(Index index) => places.BinarySearch(index.GetOffset(Calls.Length)) is var found && found < 0 ? ~found : found;
        return this with
        {
            Calls = [.. places.Select(i => Calls[i])],
            Requests = Array.ConvertAll(Requests, request => Rank(request.Start)..Rank(request.End)),
            Answers = new Answer<LimiterDecision>[places.Count],
            Chains = null,
        };
    }

    /// <summary>Returns the request without the calls that its chains make.</summary>
    public BucketRequests WithoutChainedCalls() =>
        Chains is null ? this : Only(Where(place => !Chains.Contains(Calls[place]))) with { Chains = Chains };

    /// <summary>Returns the request as if it were made now, with the same deadline. Both share their answers.</summary>
    public BucketRequests From(long now) => this with { AskedAt = now, MaxWaitTicks = Math.Max(0, Ticks.Add(AskedAt, MaxWaitTicks) - now) };

    /// <summary>Returns the ticks until <see cref="BookedFor"/>; 0 if that has come.</summary>
    public long TicksUntilBooked(long now) => Math.Max(0, BookedFor - now);

    /// <summary>Returns a source that is cancelled when the request may wait no longer.</summary>
    public CancellationTokenSource CancelAtDeadline(MonotonicClock clock)
    {
        var left = Math.Min(From(clock.Now).MaxWaitTicks, LongestTimerTicks);
        return new(TimeSpan.FromTicks(left), clock.Time);
    }

    /// <summary>Updates all answers, because only so many ticks are left until the caller may go.</summary>
    public void ShortenDelays(long ticks)
    {
        foreach (var place in Where(place => Answers[place].IsAnswered))
        {
            Answers[place] = new(Answers[place].Value.WithDelayLeft(ticks));
        }

        Chains?.ShortenDelays(ticks);
    }

    /// <summary>Takes over the answers to the calls at some indexes.</summary>
    public void CopyAnswers(Answer<LimiterDecision>[] answers, List<int> places)
    {
        for (var i = 0; i < places.Count; i++)
        {
            Answers[places[i]] = answers[i];
        }
    }
}
