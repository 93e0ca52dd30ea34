using Grpc.Core;
using Throttle.Server;
using Throttle.Server.Quotas.Protocol;
using Throttle.Tests.Server.Grpc;
using BucketAction = Throttle.Server.Quotas.Protocol.RateLimitQuotaResponse.Types.BucketAction;
using Usage = Throttle.Server.Quotas.Protocol.RateLimitQuotaUsageReports.Types.BucketQuotaUsage;

namespace Throttle.Tests.Server.Quotas;

/// <summary>
/// A client of the quota service on the server's virtual clock, with one bucket for each user. It behaves like Envoy's
/// <c>rate_limit_quota/global_client_impl.cc</c> at commit 15307a0, with default settings.
/// </summary>
internal sealed class EnvoyModel : IDisposable
{
    public const string Method = "envoy.service.rate_limit_quota.v3.RateLimitQuotaService/StreamRateLimitQuotas";

    private readonly Dictionary<string, Bucket> _buckets = new(StringComparer.Ordinal);
    private readonly List<Usage[]> _unsent = [];
    private readonly TimeProvider _clock;
    private readonly GrpcCaller _caller;
    private DateTimeOffset? _reportAt;
    private int _marks;

    public EnvoyModel(ThrottleServer server)
    {
        (_clock, _caller) = (server.VirtualClock!, new(server));
        Call = Open();
    }

    public AsyncDuplexStreamingCall<RateLimitQuotaUsageReports, RateLimitQuotaResponse> Call { get; private set; }

    public int BucketCount => _buckets.Count;

    public int Offered { get; private set; }

    public int Passed { get; private set; }

    private DateTimeOffset Now => _clock.GetUtcNow();

    /// <summary>Decides requests at one instant, and returns how many passed. Without a valid assignment, all pass.</summary>
    public int Offer(string user, int requests = 1)
    {
        var before = Passed;
        for (var i = 0; i < requests; i++)
        {
            var isNew = _buckets.TryAdd(user, new(user, Now));
            Passed += _buckets[user].Take(Now) ? 1 : 0;
            if (isNew)
            {
                _unsent.Add([_buckets[user].Report(Now)]);
                _reportAt ??= Now.AddSeconds(5);
            }
        }

        Offered += requests;
        return Passed - before;
    }

    /// <summary>Sends the reports that are due, and applies everything that the server has to say at this instant.</summary>
    public async Task ExchangeAsync()
    {
        // The server handles messages in rounds. The answer to a second mark comes after the whole round of the first.
        await MarkAsync();
        await MarkAsync();
        if (Now >= _reportAt)
        {
            _unsent.Add([.. _buckets.Values.Select(bucket => bucket.Report(Now))]);
            _reportAt = Now.AddSeconds(5);
            await ExchangeAsync();
        }
    }

    /// <summary>Loses the stream and opens another. The buckets stay.</summary>
    public async Task ReconnectAsync()
    {
        await Call.RequestStream.CompleteAsync();
        Assert.Empty(await Call.ResponseStream.ReadAllAsync().ToListAsync());
        Call.Dispose();
        Call = Open();
    }

    public void Dispose()
    {
        Call.Dispose();
        _caller.Dispose();
    }

    private AsyncDuplexStreamingCall<RateLimitQuotaUsageReports, RateLimitQuotaResponse> Open() => _caller.Invoker.AsyncDuplexStreamingCall(
        GrpcCaller.MethodOf<RateLimitQuotaUsageReports, RateLimitQuotaResponse>(Method, MethodType.DuplexStreaming), null, default);

    /// <summary>Sends the waiting reports and one for a bucket without rules, and reads up to its answer.</summary>
    private async Task MarkAsync()
    {
        var mark = new BucketId { Bucket = { ["mark"] = $"{++_marks}" } };
        foreach (var usages in _unsent.Append([new() { BucketId = mark }]))
        {
            await Call.RequestStream.WriteAsync(new() { Domain = "shop", BucketQuotaUsages = { usages } });
        }

        _unsent.Clear();
        do
        {
            Assert.True(await Call.ResponseStream.MoveNext(default), "The server has ended the stream.");
            Array.ForEach([.. Call.ResponseStream.Current.BucketAction], Apply);
        }
        while (!Call.ResponseStream.Current.BucketAction.Any(action => action.BucketId.Equals(mark)));
    }

    private void Apply(BucketAction action)
    {
        var user = action.BucketId.Bucket.GetValueOrDefault("user", "");
        if (action.AbandonAction is not null)
        {
            _buckets.Remove(user);
        }

        _buckets.GetValueOrDefault(user)?.Assign(action.QuotaAssignmentAction, Now);
    }

    private sealed class Bucket(string user, DateTimeOffset createdAt)
    {
        private RateLimitStrategy? _strategy;
        private DateTimeOffset _reportedAt = createdAt;
        private DateTimeOffset _expiresAt;
        private DateTimeOffset _filledAt;
        private double _tokens;
        private double _perSecond;
        private Usage _usage = new();

        public bool Take(DateTimeOffset now)
        {
            MoveTo(now);
            var isAllowed = _strategy?.TokenBucket is null ? _strategy?.BlanketRule != RateLimitStrategy.Types.BlanketRule.DenyAll : _tokens >= 1;
            _tokens -= isAllowed ? 1 : 0;
            _ = isAllowed ? _usage.NumRequestsAllowed++ : _usage.NumRequestsDenied++;
            return isAllowed;
        }

        public Usage Report(DateTimeOffset now)
        {
            var usage = _usage;
            (usage.BucketId, usage.TimeElapsed) = (new() { Bucket = { ["user"] = user } }, new() { Seconds = (long)(now - _reportedAt).TotalSeconds });
            (_usage, _reportedAt) = (new(), now);
            return usage;
        }

        public void Assign(BucketAction.Types.QuotaAssignmentAction assignment, DateTimeOffset now)
        {
            MoveTo(now);
            var (old, next) = (_strategy?.TokenBucket, assignment.RateLimitStrategy.TokenBucket);

            // Envoy compares only the nanoseconds of the interval, and divides by only its seconds.
            if (next is not null && (next.MaxTokens, next.TokensPerFill, next.FillInterval.Nanos) != (old?.MaxTokens, old?.TokensPerFill, old?.FillInterval.Nanos))
            {
                _tokens = old is null ? next.MaxTokens : Math.Floor(next.MaxTokens * (_tokens / old.MaxTokens));
                _perSecond = (double)(next.TokensPerFill ?? 0) / next.FillInterval.Seconds;
            }

            (_strategy, _expiresAt) = (assignment.RateLimitStrategy, now.AddSeconds(assignment.AssignmentTimeToLive.Seconds));
        }

        private void MoveTo(DateTimeOffset now)
        {
            _strategy = now < _expiresAt ? _strategy : null;
            if (_strategy?.TokenBucket is { } bucket)
            {
                _tokens = double.IsInfinity(_perSecond) ? bucket.MaxTokens : Math.Min(bucket.MaxTokens, _tokens + ((now - _filledAt).TotalSeconds * _perSecond));
            }

            _filledAt = now;
        }
    }
}
