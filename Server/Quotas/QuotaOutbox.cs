using System.Threading.Channels;
using Throttle.Core.Budgets;
using Throttle.Core.Time;
using Throttle.Server.Http;
using Throttle.Server.Quotas.Protocol;
using BlanketRule = Throttle.Server.Quotas.Protocol.RateLimitStrategy.Types.BlanketRule;
using BucketAction = Throttle.Server.Quotas.Protocol.RateLimitQuotaResponse.Types.BucketAction;

namespace Throttle.Server.Quotas;

/// <summary>Writes the quotas of one proxy in the form that Envoy needs, and keeps them from expiring. Safe for concurrent use.</summary>
/// <remarks>
/// A quota is a number of requests: a token bucket that practically does not refill. Envoy keeps the level of an unchanged token bucket, scales
/// that of a changed one, and fills one that follows a blanket rule. It applies a whole message at once. So a new quota follows a denial in the
/// same message, and a renewal comes alone.
/// </remarks>
internal sealed class QuotaOutbox
{
    // Envoy reads only the whole seconds of both, and does not notice when those of the interval change.
    private const long LifeSeconds = 15;
    private const long FillSeconds = 86_400;

    private const long RenewalTicks = 6 * Ticks.PerSecond;
    private const int MessageBytes = 1024 * 1024;
    private static readonly long MaxUnreadBytes = MemoryBudget.FitTable(2 * QuotaGrpc.MaxMessageBytes, bytesEach: 1);

    private static readonly BucketAction.Types.QuotaAssignmentAction DenyAll = AssignmentOf(new() { BlanketRule = BlanketRule.DenyAll });
    private static readonly BucketAction.Types.QuotaAssignmentAction AllowAll = AssignmentOf(new() { BlanketRule = BlanketRule.AllowAll });

    private readonly Channel<(BucketAction[] Actions, int Bytes)> _unread = Channel.CreateUnbounded<(BucketAction[], int)>();
    private readonly Dictionary<BucketId, (BucketAction Action, long SentAt)> _current = new(ReferenceEqualityComparer.Instance);
    private long _unreadBytes;

    /// <summary>Lets a number of requests pass from now on; all if it is null.</summary>
    public void Assign(BucketId bucket, long? requests, long now)
    {
        var action = ActionOf(bucket, requests);
        lock (_current)
        {
            _current[bucket] = (action, now);
            Send(requests > 0 ? [ActionOf(bucket, 0), action] : [action]);
        }
    }

    /// <summary>Denies a bucket that has no subscription, without renewals.</summary>
    public void Deny(BucketId bucket) => Send(ActionOf(bucket, 0));

    /// <summary>Tells the proxy to forget a bucket.</summary>
    public void Abandon(BucketId bucket)
    {
        lock (_current)
        {
            _current.Remove(bucket);
            Send(new BucketAction { BucketId = bucket, AbandonAction = new() });
        }
    }

    /// <summary>Repeats the older quotas. This grants nothing, so it need not wait for the rules.</summary>
    public void Renew(long now)
    {
        lock (_current)
        {
            foreach (var (action, _) in _current.Values.Where(sent => now - sent.SentAt >= RenewalTicks).ToArray())
            {
                _current[action.BucketId] = (action, now);
                Send(action);
            }
        }
    }

    /// <summary>Waits for the next message; null at the end.</summary>
    public async Task<RateLimitQuotaResponse?> ReadAsync(CancellationToken cancellationToken)
    {
        if (!await _unread.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
        {
            return null;
        }

        var (message, bytes) = (new RateLimitQuotaResponse(), 0);
        while (bytes < MessageBytes && _unread.Reader.TryRead(out var next))
        {
            message.BucketAction.Add(next.Actions);
            bytes += next.Bytes;
        }

        Interlocked.Add(ref _unreadBytes, -bytes);
        return message;
    }

    /// <summary>Ends the stream, with the exception if there is one.</summary>
    public void End(Exception? reason = null) => _unread.Writer.TryComplete(reason);

    private static BucketAction.Types.QuotaAssignmentAction AssignmentOf(RateLimitStrategy strategy) =>
        new() { AssignmentTimeToLive = new() { Seconds = LifeSeconds }, RateLimitStrategy = strategy };

    private static BucketAction ActionOf(BucketId bucket, long? requests) => new()
    {
        BucketId = bucket,
        QuotaAssignmentAction = requests switch
        {
            null => AllowAll,
            0 => DenyAll,
            _ => AssignmentOf(new() { TokenBucket = new() { MaxTokens = (uint)requests, TokensPerFill = 1, FillInterval = new() { Seconds = FillSeconds } } }),
        },
    };

    private void Send(params BucketAction[] actions)
    {
        var bytes = actions.Sum(action => action.CalculateSize());
        if (_unread.Writer.TryWrite((actions, bytes)) && Interlocked.Add(ref _unreadBytes, bytes) > MaxUnreadBytes)
        {
            End(new ApiProblemException(429, "not-reading", "The client does not read its quotas; open a new stream."));
        }
    }
}
