using System.Collections.Concurrent;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>One search for the buckets and queues of a customer.</summary>
internal sealed class KeySearch(IThrottle throttle, IBucketList? list, IWorkQueues? queues, CustomerKeys customer, TimeProvider time)
{
    /// <summary>The most keys in an answer.</summary>
    public const int MaxKeys = 200;

    private const int RulesAtOnce = 16;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly ConcurrentQueue<Bodies.FoundKey> _found = new();
    private readonly ConcurrentQueue<string> _incomplete = new();

    /// <summary>Returns the keys in the order of the rules, and the rules that may have more.</summary>
    /// <param name="recent">The customer's keys with recent decisions, by rule.</param>
    /// <param name="overrides">The overrides that name the customer.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<(List<Bodies.FoundKey> Keys, IEnumerable<string> Incomplete)> RunAsync(
        ILookup<string, Bodies.FoundKey> recent, IEnumerable<KeyOverride> overrides, CancellationToken cancellationToken)
    {
        var (set, patterns) = (customer.Rules, overrides.ToLookup(own => own.Rule, own => KeyPattern.Of(own.Key), StringComparer.Ordinal));
        using var timeout = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);

        // Rules that need a scan come last, so that they cannot use up the time of the others.
        var limits = new ParallelOptions { MaxDegreeOfParallelism = RulesAtOnce, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(set.Rules.OrderBy(rule => rule.Key.Count), limits, async (rule, _) =>
        {
            var overridden = patterns[rule.BucketsId].OfType<KeyPattern>().Where(pattern => pattern.Kind == KeyPatternKind.Whole).Select(pattern => pattern.Text);
            try
            {
                await SearchAsync(rule, recent[rule.Id], overridden, either.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (e is FailureException or WorkQueueException or IOException or OperationCanceledException)
            {
                _incomplete.Enqueue(rule.Id);
            }
        }).ConfigureAwait(false);
        var ordered = _found.OrderBy(found => set.IndexOf(found.Rule)).ThenBy(found => found.Key, StringComparer.Ordinal);
        return ([.. ordered, .. recent.Where(keys => set.IndexOf(keys.Key) < 0).SelectMany(keys => keys)], _incomplete);
    }

    private async Task SearchAsync(Rule rule, IEnumerable<Bodies.FoundKey> recent, IEnumerable<string> overridden, CancellationToken cancellationToken)
    {
        var counts = recent.ToDictionary(found => found.Key, found => found.Recent, StringComparer.Ordinal);
        var isWholeKey = rule.Key.Count <= 1 || BucketKey.Split(customer.Value).Count == rule.Key.Count;
        var asked = new HashSet<string>(StringComparer.Ordinal);
        await ReadAllAsync([.. isWholeKey ? new[] { rule.NormalizeKey(customer.Value) } : [], .. counts.Keys, .. overridden]).ConfigureAwait(false);
        var (hasMore, after) = (rule.Key.Count > 1 && rule.AllLimits.Any(limit => limit.HasBuckets), (string?)null);
        while (hasMore && asked.Count <= MaxKeys)
        {
            cancellationToken.ThrowIfCancellationRequested();
            (var keys, after, var isWhole) = await ListAsync(rule, after, cancellationToken).ConfigureAwait(false);
            await ReadAllAsync(Array.FindAll(keys, key => customer.Has(rule.Id, key))).ConfigureAwait(false);
            hasMore = after is not null;

            // Work is kept apart from the buckets, so only a whole key is sure to find it.
            Require(isWhole && (isWholeKey || rule.Limit is not QueueSpec), rule);
        }

        Require(asked.Count <= MaxKeys, rule);

        Task ReadAllAsync(string[] some) => Task.WhenAll(some.Where(key => asked.Add(key) && asked.Count <= MaxKeys)
            .Select(key => ReadAsync(rule, new(rule.Id, key, counts.GetValueOrDefault(key)), cancellationToken)));
    }

    private async Task<(string[] Keys, string? Next, bool IsWhole)> ListAsync(Rule rule, string? after, CancellationToken cancellationToken)
    {
        if (list is IKeyList keys)
        {
            return await keys.ListKeysAsync(rule, after, cancellationToken).ConfigureAwait(false);
        }

        var page = list is null ? null : await list.ListAsync(rule.Id, after, IBucketList.MaxPage, cancellationToken).ConfigureAwait(false);
        return ([.. page?.Buckets.Select(bucket => bucket.Key) ?? []], page?.Next, page is { Silent.Count: 0 });
    }

    private async Task ReadAsync(Rule rule, Bodies.FoundKey found, CancellationToken cancellationToken)
    {
        if (await throttle.InspectAsync(rule.Id, found.Key, cancellationToken).ConfigureAwait(false) is not { } bucket)
        {
            return;
        }

        var standing = await throttle.StandingOfAsync(bucket, cancellationToken).ConfigureAwait(false);
        WorkStatus? work = queues is not null && standing is not null && rule is { Limit: QueueSpec, Mode: not RuleMode.Off }
            ? await queues.InspectAsync(rule.Id, found.Key, cancellationToken).ConfigureAwait(false)
            : null;
        var (own, isUsed) = (bucket.Rule.Override, standing is { IsUsed: true } || work is { Length: > 0 } or { Failed: > 0 });
        Require(standing is not null, rule);
        if (isUsed || found.Recent is not null || own is not null || standing is null)
        {
            _found.Enqueue(found with
            {
                Used = isUsed,
                Bucket = Bodies.Bucket.Of(bucket, standing),
                Plans = own is { Limit.HasBuckets: true } ? null : standing?.PlansIn(rule),
                Override = own is null ? null : new(own with { Rule = rule.Id }),
                Queued = work?.Length,
                Failed = work?.Failed,
            });
        }
    }

    private void Require(bool isComplete, Rule rule)
    {
        if (!isComplete)
        {
            _incomplete.Enqueue(rule.Id);
        }
    }
}
