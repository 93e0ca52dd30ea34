using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;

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
        ArgumentNullException.ThrowIfNull(permits);
        Array.ForEach(permits, each => CheckPermits(each));
        var (replies, failure) = await owner.ExecuteAsync(
            Request(owner, maxWait, rulesVersion, caller), transaction => Array.ConvertAll(permits, each => Take(transaction, each)), cancellationToken);

        // A refusal needs no write.
        return failure is { } failed ? [.. permits.Select((_, i) => replies?[i] is { Permits: 0 } reply ? reply : failed)] : replies!;

        BucketReply Take(BucketTransaction transaction, long permits)
        {
            var decision = transaction.Bucket.Acquire(permits, transaction.Now, maxWait.Ticks);
            transaction.StoreBeforeAnswer(decision.Grant);
            return transaction.Reply(decision);
        }
    }
}
