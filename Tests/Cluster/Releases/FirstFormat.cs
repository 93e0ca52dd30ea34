using Throttle.Core.Buckets;
using Throttle.Core.Limiters;

namespace Throttle.Tests.Cluster.Releases;

/// <summary>The part of a bucket that release 0.1.0 knew, in the bytes of that release. Today's code only reads them.</summary>
internal static class FirstFormat
{
    public static byte[] Save(Bucket bucket)
    {
        var state = bucket is Bucket<CreditsState> credits
            ? credits.Limiter.Save(credits.State with { Balance = Math.Max(0, credits.State.Balance), Funded = credits.Limiter.Limit })
            : bucket.CopyState().Save();
        if (bucket.Ids is not { } ids || ids.All.OfType<RequestEntry>().Where(request => request.EndsAt > ids.ExpiredUntil).ToArray() is not [_, ..] requests)
        {
            return state;
        }

        var writer = new StateWriter(new StateKind(200, "bucket with ids")).Add((long)requests.Length);
        foreach (var request in requests)
        {
            var (grant, ended) = (request.Grant, request.HasEnded ? request.Settlement : (Settlement?)null);
            writer.Add(request.Id).Add(request.Calls.Latest).Add(request.Content).Add(request.Units).Add(request.ReturnsAtEnd ? 1L : 0)
                .Add(grant.Permits).Add(grant.ValidAt).Add(grant.ExpiresAt).Add(grant.LeaseId).Add(request.EndsAt).Add(request.CountsUntil)
                .Add(ended?.Charged ?? -1).Add(ended?.Uncharged ?? 0).Add(ended?.IsLate == true ? 1L : 0);
        }

        return [.. writer.ToArray(), .. state];
    }
}
