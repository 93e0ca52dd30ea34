using System.ComponentModel;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>An <see cref="ITokenBucketGrain"/> with a limit that travels with each call; see <see cref="ThrottleGrains"/>. Safe for concurrent use.</summary>
public sealed class InlineBucket
{
    /// <summary>The space of these buckets, under which their owners count the calls.</summary>
    internal const string Space = "grain";

    private static readonly CheckedLimits<LimiterSpec> Checked = new(limit => limit);
    private readonly InlineCall _call;
    private readonly LimitWire _limit;
    private readonly ITokenBucketGrain _grain;

    internal InlineBucket(IGrainFactory factory, LimiterSpec limit, string key)
    {
        _call = new(Space, key, Checked.Of(limit));
        _call.CheckNames();
        (_limit, _grain) = (LimitWire.From(limit), factory.GetTokenBucketGrain(BucketGrainKey.OfInline(Space, key)));
    }

    /// <summary>Takes all of the permits or none, and answers at once.</summary>
    /// <param name="permits">0 or more.</param>
    /// <param name="cancellationToken">Cancels the call. It may have taken its permits already.</param>
    public ValueTask<BucketReply> AcquireAsync(long permits = 1, CancellationToken cancellationToken = default) =>
        AskAsync(InlineAction.Take, permits, cancellationToken);

    /// <summary>Takes permits without waiting, and keeps those of a <c>concurrency</c> limit until the result is disposed.</summary>
    /// <inheritdoc cref="AcquireAsync" path="/param"/>
    public async ValueTask<BucketLease> LeaseAsync(long permits = 1, CancellationToken cancellationToken = default)
    {
        var reply = await AcquireAsync(permits, cancellationToken).ConfigureAwait(false);
        return new(new GrainGrant(_grain, reply, this));
    }

    /// <inheritdoc cref="ThrottleGrainExtensions.ReturnAsync"/>
    public ValueTask<bool> ReturnAsync(BucketReply reply, CancellationToken cancellationToken = default)
    {
        var grant = new GrainGrant(_grain, reply, this);
        return new(grant.ReturnAsync(cancellationToken));
    }

    /// <summary>Reads the bucket, and takes nothing.</summary>
    /// <exception cref="FailureException">The bucket could not be read.</exception>
    public async ValueTask<BucketLevel> InspectAsync(CancellationToken cancellationToken = default)
    {
        var state = await GetStateAsync(cancellationToken).ConfigureAwait(false);
        return new(state.Limit, state.Remaining, state.ResetAfter);
    }

    /// <inheritdoc cref="BucketGrainOperations.GetStateAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public async ValueTask<BucketReply> GetStateAsync(CancellationToken cancellationToken = default) =>
        Answered(await AskAsync(InlineAction.Look, 0, cancellationToken).ConfigureAwait(false));

    /// <inheritdoc cref="BucketGrainOperations.ResetAsync"/>
    public async ValueTask ResetAsync(CancellationToken cancellationToken = default) =>
        Answered(await AskAsync(InlineAction.Forget, 0, cancellationToken).ConfigureAwait(false));

    private static BucketReply Answered(in BucketReply reply) =>
        reply.Status == BucketStatus.Answered ? reply : throw new FailureException(Failure.Parse(reply.Error));

    private ValueTask<BucketReply> AskAsync(InlineAction action, long permits, CancellationToken cancellationToken) =>
        _grain.AskAsync(InlineCallWire.From(_call with { Action = action, Permits = permits }, _limit), cancellationToken);
}
