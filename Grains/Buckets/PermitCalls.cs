using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Usage;

namespace Throttle.Grains.Buckets;

/// <summary>Checks and answers requests for permits under a rule.</summary>
internal static class PermitCalls
{
    public static void CheckPermits(long permits, long least = 0)
    {
        if (permits < least || permits > Limits.MaxPermits)
        {
            throw new ArgumentOutOfRangeException(nameof(permits), $"permits is {permits}; use {least} to {Limits.MaxPermits}.");
        }
    }

    /// <summary>Checks a request for permits.</summary>
    public static BucketAccess Request(BucketOwner owner, TimeSpan maxWait, long rulesVersion, string? caller)
    {
        if (maxWait < TimeSpan.Zero)
        {
            throw new ArgumentOutOfRangeException(nameof(maxWait), $"maxWait is {maxWait}; use 0 to {TimeSpan.MaxValue}.");
        }

        owner.Key.Check(rulesVersion);
        return new(rulesVersion, caller, IsRequest: true);
    }

    /// <summary>Answers requests in their order, with one write for all.</summary>
    public static async ValueTask<BucketReply[]> AnswerAsync(
        BucketOwner owner, long[] permits, TimeSpan maxWait, long rulesVersion, string? caller, CancellationToken cancellationToken)
    {
        using var call = OpenCall.Begin(owner);
        ArgumentNullException.ThrowIfNull(permits);
        Array.ForEach(permits, static each => CheckPermits(each));
        var (replies, failure) = await owner.ExecuteAsync(
            Request(owner, maxWait, rulesVersion, caller),
            (permits, maxWait),
            static (transaction, asked) => TakeEach(transaction, asked.permits, asked.maxWait),
            cancellationToken);
        var answers = failure is null ? replies! : Fail(replies, permits.Length, failure.Value);
        if (rulesVersion == 0)
        {
            for (var i = 0; i < answers.Length; i++)
            {
                CountDirect(owner, permits[i], caller, answers[i]);
            }
        }

        return answers;
    }

    /// <summary>Counts the reply to a request that came without a version of the rules; see <see cref="DirectUsage"/>.</summary>
    public static void CountDirect(BucketOwner owner, long permits, string? caller, in BucketReply reply) =>
        owner.Context.DirectUsage.Count(DirectRequestOf(owner, permits, caller), reply);

    public static DirectRequest DirectRequestOf(BucketOwner owner, long permits, string? caller)
    {
        var (bucketsId, key) = owner.Key.Name;
        return new(bucketsId, key, permits, caller);
    }

    private static BucketReply[] TakeEach(BucketTransaction transaction, long[] permits, TimeSpan maxWait)
    {
        var replies = new BucketReply[permits.Length];
        for (var i = 0; i < replies.Length; i++)
        {
            if (transaction.CheckRoom(new(permits[i], maxWait.Ticks)) is { } noRoom)
            {
                replies[i] = noRoom;
                continue;
            }

            var decision = transaction.Bucket.Acquire(permits[i], transaction.Now, maxWait.Ticks);
            transaction.StoreBeforeAnswer(decision.Grant);
            replies[i] = transaction.Reply(decision);
        }

        return replies;
    }

    // A refusal needs no write.
    private static BucketReply[] Fail(BucketReply[]? replies, int count, BucketReply failure) =>
        [.. Enumerable.Range(0, count).Select(i => replies?[i] is { Permits: 0 } reply ? reply : failure)];
}
