using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Buckets;
using Throttle.Client.Rules;
using Throttle.Core.Budgets;
using Throttle.Core.Engine;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Routing;

/// <summary>Keeps the real replies to those calls of a batch that this silo has reported as failed. Safe for concurrent use.</summary>
/// <remarks>Only the caller knows whether a request was refused, and so whether <see cref="LateGrants"/> must go back.</remarks>
internal sealed class LateReplies(
    ClusterRules rules, OwnedBuckets owned, ILocalSiloDetails self, [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider time)
{
    // A caller asks as soon as its request is decided, or never.
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(30);
    private static readonly int MaxCount = MemoryBudget.FitCache(100_000, bytesEach: 1_000);

    private readonly ConcurrentDictionary<Guid, (Task<BucketReply[]> Message, int Place)> _replies = new();
    private readonly int _silo = self.SiloAddress.GetConsistentHashCode();
    private int _count;

    /// <summary>Returns a failure for each call of a batch. It has a ticket if the late reply may bring permits to return.</summary>
    public BucketReply[] Keep(BatchWire batch, Task<BucketReply[]> message, BucketReply failure)
    {
        var failures = new BucketReply[batch.Keys.Length];
        var ids = new List<Guid>();
        for (var place = 0; place < failures.Length; place++)
        {
            failures[place] = failure;
            if (IsWorthKeeping(batch, place) && Volatile.Read(ref _count) < MaxCount)
            {
                var id = Guid.NewGuid();
                _replies[id] = (message, place);
                Interlocked.Increment(ref _count);
                ids.Add(id);
                failures[place] = failure.WithTicket(_silo, id);
            }
        }

        ForgetAsync(ids, message).Ignore();
        return failures;
    }

    /// <inheritdoc cref="ILateReplyGrain.GetLateReplyAsync"/>
    public async Task<BucketReply> GetAsync(Guid id)
    {
        if (!_replies.TryGetValue(id, out var late))
        {
            return new() { Status = BucketStatus.Failed };
        }

        var replies = await late.Message.ConfigureAwait(false);
        return replies[late.Place];
    }

    private bool IsWorthKeeping(BatchWire batch, int place)
    {
        if (batch.Permits.Length == 0 || batch.Returns is not null || !rules.Ready.IsCompleted)
        {
            return false;
        }

        var set = rules.Current;
        var index = set.IndexOfBuckets(batch.Owners[batch.OwnerOf[place]]);
        if (index < 0)
        {
            return false;
        }

        var call = new BucketCall(set, index, batch.Keys[place], batch.Permits[place]).By(batch.CallerOf(place));
        return LateGrants.IsWorthReturning(call.With(rules.Overrides, owned.Clock));
    }

    private async Task ForgetAsync(List<Guid> ids, Task message)
    {
        await message.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ids.Count == 0)
        {
            return;
        }

        await Task.Delay(KeptFor, time).ConfigureAwait(false);
        ids.ForEach(id => _replies.TryRemove(id, out _));
        Interlocked.Add(ref _count, -ids.Count);
    }
}
