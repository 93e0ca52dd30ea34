using Throttle.Core.Buckets;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;

namespace Throttle.Server.Envoy;

/// <summary>Keeps a respelled descriptor on the bucket of its own spelling while that has hits, as rules do with their keys.</summary>
internal sealed class EnvoyWrittenKeys(IInlineLimits limits)
{
    /// <summary>Returns the match of a descriptor's own spelling, if its bucket may still count; otherwise null.</summary>
    public static EnvoyMatch? FindWritten(EnvoyConfig config, string domain, EnvoyDescriptor descriptor, EnvoyMatch shared)
    {
        if (descriptor.Respelled is null || shared is not { Limit.Spec.RefillTicks: > TimeSpan.TicksPerMinute })
        {
            return null;
        }

        var written = config.Match(domain, descriptor with { Respelled = null });
        return written?.FileRule == shared.FileRule && written.BucketKey != shared.BucketKey ? written : null;
    }

    /// <summary>Returns the match whose bucket counts the descriptor.</summary>
    public async ValueTask<Answer<EnvoyMatch>> ChooseAsync(EnvoyMatch written, EnvoyMatch shared, CancellationToken cancellationToken)
    {
        if (limits.HaveOlderOwner)
        {
            return new(written);
        }

        var own = await LookAsync(written, cancellationToken).ConfigureAwait(false);
        if (own.IsAnswered)
        {
            return new(HasHits(own) ? written : shared);
        }

        // While the store is down, a new spelling must not pass a shared bucket that is in memory.
        var other = await LookAsync(shared, cancellationToken).ConfigureAwait(false);
        return HasHits(other) ? new(shared) : own.Without<EnvoyMatch>();
    }

    private static bool HasHits(in Answer<LimiterDecision> level) => level.IsAnswered && level.Value.Remaining < level.Value.Limit;

    private ValueTask<Answer<LimiterDecision>> LookAsync(EnvoyMatch match, CancellationToken cancellationToken) =>
        limits.AskAsync(new(EnvoyService.Space, match.BucketKey, match.Limit.Spec, 0), cancellationToken);
}
