using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Time;

namespace Throttle.Client.Buckets;

/// <summary>
/// Makes calls to the grains of buckets, with deadlines, retries and a report of failures; see <see cref="CallFailures"/>.
/// </summary>
internal sealed partial class GrainCalls(
    IOptions<ThrottleClientOptions> options,
    OwnerCircuits circuits,
    ClusterCircuit cluster,
    [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider time,
    ILogger<GrainCalls> log) : IDisposable
{
    // The pause before the first retry of a call that did not arrive.
    private const long FirstPause = 10 * TimeSpan.TicksPerMillisecond;
    private const long LongestPause = 250 * TimeSpan.TicksPerMillisecond;

    private static readonly Exception TooMany = new LimitExceededException("The buckets of this rule have more calls than they can answer in time.");

    private readonly FailureLog _failures = new(
        (failure, whose, thrown) => LogFailed(log, OrleansText.WithoutKeys(thrown), whose, failure.Id), TimeProvider.System);
    private readonly CallDeadlines _deadlines = new(Timeouts.OfCall(options.Value.Timeout, time), time);
    private readonly CallDeadlines _attempts = new(new TimeShares(Timeouts.OfCall(options.Value.Timeout, time)).Attempt, time);
    private readonly ConcurrentDictionary<string, CallLoad> _loads = new(StringComparer.Ordinal);
    private readonly Backoff _backoff = new(options.Value.JitterSeed ?? RandomNumberGenerator.GetInt32(int.MaxValue));
    private volatile bool _isDisposed;

    /// <summary>The time provider for time-outs and retries. It is real time, whatever clock the buckets have.</summary>
    public TimeProvider Time { get; } = time;

    public TimeShares Shares { get; } = new(Timeouts.OfCall(options.Value.Timeout, time));

    /// <summary>Creates the exception of an attempt whose bucket does not have the caller's rules yet. The call is retried.</summary>
    public static Exception RulesDiffer() => new FailureException(Failure.Of(FailureReason.RulesDiffer));

    /// <summary>Returns the load on the buckets of a rule or a space.</summary>
    public CallLoad LoadOf(string whose) => _loads.GetOrAdd(whose, static (_, calls) => new(calls.Time, calls.Shares.Overload), this);

    /// <summary>Logs that a call was shed, and returns the reason.</summary>
    public Failure ExplainOverload(string whose) => Explain(whose, TooMany);

    /// <summary>Returns a deadline for a call that starts now.</summary>
    /// <param name="cancellationToken">The caller's token, which also ends the call.</param>
    public CallDeadline Deadline(CancellationToken cancellationToken) => _deadlines.Next(cancellationToken);

    /// <summary>Whether a call to a bucket would fail, because the bucket's silo does not answer any calls.</summary>
    public bool IsUnreachable(KnownBucket bucket) => cluster.IsOpen || (circuits.IsOpen(bucket.Owner) && !bucket.LacksShard);

    /// <inheritdoc cref="OwnerCircuits.IsAwayAsync"/>
    public ValueTask<bool> IsAwayAsync(KnownBucket bucket) =>
        circuits.OpenCount > 0 && (bucket.LacksShard || bucket.Owner == 0) ? new(circuits.IsAwayAsync(bucket.Grain)) : default;

    /// <summary>Whether no silo answers at all.</summary>
    public bool IsClusterLost => cluster.IsOpen;

    /// <summary>Makes one call to a bucket, unless its silo is unreachable.</summary>
    public async ValueTask<(TReply? Reply, Failure? Error)> CallAsync<TArgument, TReply>(
        KnownBucket bucket,
        string whose,
        TArgument argument,
        Func<TArgument, CancellationToken, ValueTask<TReply>> ask,
        CallRepeat repeat,
        CancellationToken cancellationToken)
    {
        if (IsUnreachable(bucket) || await IsAwayAsync(bucket).ConfigureAwait(false))
        {
            return (default, Failure.Of(FailureReason.OwnerUnreachable));
        }

        using var deadline = Deadline(cancellationToken);
        var (reply, error) = await CallAsync(whose, argument, ask, repeat, deadline.Token, cancellationToken).ConfigureAwait(false);
        Check(bucket, error);
        return (reply, error);
    }

    /// <summary>After a failure, finds out whether the bucket's silo still answers calls.</summary>
    public void Check(KnownBucket bucket, Failure? error)
    {
        if (error is { IsOutcomeUnknown: true })
        {
            cluster.Suspect();
        }

        if (error?.Reason is FailureReason.NoAnswer or FailureReason.OwnerUnreachable && !cluster.HasNoHost)
        {
            circuits.Suspect(bucket);
        }
    }

    /// <summary>Makes one call with its retries, and returns a failure separately from the reply.</summary>
    /// <param name="whose">The rule or the space of the bucket.</param>
    /// <param name="argument">The argument of the call.</param>
    /// <param name="ask">Makes the call. Its token is the deadline.</param>
    /// <param name="repeat">When a call that may have arrived can be sent again.</param>
    /// <param name="deadline">Ends all attempts.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The reply, or the default value and the reason for the failure.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<(TReply? Reply, Failure? Error)> CallAsync<TArgument, TReply>(
        string whose,
        TArgument argument,
        Func<TArgument, CancellationToken, ValueTask<TReply>> ask,
        CallRepeat repeat,
        CancellationToken deadline,
        CancellationToken cancellationToken)
    {
        using var span = ThrottleTraces.StartCall(whose);
        for (var failed = 1; ; failed++)
        {
            using var attempt = repeat == CallRepeat.Always ? _attempts.Next(deadline) : new(deadline, null);
            try
            {
                // Orleans would log each attempt several times, with its key.
                if (cluster.HasNoHost)
                {
                    throw new SiloUnavailableException(CallFailures.NotTheOwner);
                }

                return (await ask(argument, attempt.Token).ConfigureAwait(false), null);
            }
            catch (Exception e)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var differing = e is FailureException { Failure: { Reason: FailureReason.RulesDiffer } told } ? told : null;
                var failure = differing is null ? CallFailures.Of(e) : CallFailure.NotDelivered;
                var isRepeated = IsSafeToRepeat(failure, repeat) && await MayRepeatAsync(failed, deadline).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                if (!isRepeated)
                {
                    var reason = differing ?? Explain(whose, e);
                    ThrottleTraces.Fail(span, reason);
                    return (default, reason);
                }
            }
        }
    }

    /// <summary>Returns the pause before the next attempt, after this many failures.</summary>
    public TimeSpan PauseAfter(int failed) => Ticks.ToTimeSpan(_backoff.After(failed, FirstPause, LongestPause));

    /// <summary>Waits before a retry.</summary>
    /// <returns>Whether time is left for the retry. There is none after this process has ended its client.</returns>
    public async ValueTask<bool> MayRepeatAsync(int failed, CancellationToken deadline)
    {
        if (_isDisposed)
        {
            return false;
        }

        await Task.Delay(PauseAfter(failed), Time, deadline)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !_isDisposed && !deadline.IsCancellationRequested;
    }

    /// <summary>Logs a failure, and returns the part of it that callers may see.</summary>
    public Failure Explain(string whose, Exception thrown) => _failures.Tell(CallFailures.ReasonOf(CallFailures.Of(thrown)), whose, thrown);

    public void Dispose() => _isDisposed = true;

    private static bool IsSafeToRepeat(CallFailure failure, CallRepeat repeat) => failure switch
    {
        CallFailure.NotDelivered => true,
        CallFailure.OwnerLost => repeat != CallRepeat.Never,
        CallFailure.NoAnswer => repeat == CallRepeat.Always,
        _ => false,
    };

    [LoggerMessage(1, LogLevel.Warning, "A call to a bucket of {RuleId} failed (failure {Id}). The rule's on-error decides; for a limit that came with the call, the caller decides")]
    private static partial void LogFailed(ILogger log, Exception reason, string ruleId, string? id);
}
