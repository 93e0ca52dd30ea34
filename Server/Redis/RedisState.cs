using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Budgets;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Rules;
using Throttle.Server.Access;
using Throttle.Server.Audit;
using Throttle.Server.Hosting;
using Throttle.Server.Http;

namespace Throttle.Server.Redis;

/// <summary>The state that all connections of a node share.</summary>
internal sealed partial class RedisState(
    IThrottle throttle, WaitingRequests waiting, AdminBuckets admin, IRules rules, IInlineLimits limits, ThrottleApiOptions api,
    Callers callers, RedisOptions options, ILogger<RedisState> log)
{
    private long _lastId;
    private long _connections;
    private long _accepted;
    private long _rejected;
    private long _commands;
    private long _held;
    private int _hasWarned;

    public IThrottle Throttle => throttle;

    public WaitingRequests Waiting => waiting;

    /// <summary>Changes buckets, and records that.</summary>
    public AdminBuckets Admin => admin;

    public IRules Rules => rules;

    public IInlineLimits Limits => limits;

    public RedisOptions Options => options;

    public RateCache Rates { get; } = new();

    public KeyCache Keys { get; } = new();

    /// <summary>The node's name for clients of a cluster: 40 hexadecimal digits, as in Redis. It changes with each start.</summary>
    public string NodeId { get; } = RandomNumberGenerator.GetHexString(40, lowercase: true);

    public DateTimeOffset StartedAt { get; } = TimeProvider.System.GetUtcNow();

    /// <summary>The number of open connections.</summary>
    public long Connections => Volatile.Read(ref _connections);

    /// <summary>The number of connections since the start.</summary>
    public long Accepted => Volatile.Read(ref _accepted);

    /// <summary>
    /// The number of connections that were closed because there were too many, or because the client used another protocol or stalled.
    /// </summary>
    public long Rejected => Volatile.Read(ref _rejected);

    /// <summary>The number of commands since the start.</summary>
    public long Commands => Volatile.Read(ref _commands);

    /// <summary>Whether there are tokens that <c>AUTH</c> can check.</summary>
    public bool HaveTokens => callers.HaveTokens;

    /// <summary>Whether a client needs a token to take permits.</summary>
    public bool AskNeedsToken => api.AskNeedsToken;

    /// <summary>Checks the token of a client.</summary>
    public CallerCheck Check(string given, EndPoint? remote) => callers.Check(given, (remote as IPEndPoint)?.Address);

    /// <summary>Returns a token as it is now; null if it is no longer valid.</summary>
    public AccessToken? Current(AccessToken token) => callers.Current(token.Hash);

    /// <summary>
    /// Whether a client without a token may change the buckets of other clients. This is allowed on this machine if there are no tokens.
    /// </summary>
    /// <remarks>Requests from browsers are closed earlier. A proxy on this machine is the responsibility of its owner.</remarks>
    public bool TrustsUnauthenticated(EndPoint? remote) =>
        !callers.HaveTokens && remote is IPEndPoint { Address: var address } && IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);

    /// <summary>Counts a new connection.</summary>
    /// <returns>The connection's number, or 0 if there are too many. Call <see cref="Leave"/> in both cases.</returns>
    public long Enter()
    {
        Interlocked.Increment(ref _accepted);
        if (Interlocked.Increment(ref _connections) <= options.MaxConnections)
        {
            return Interlocked.Increment(ref _lastId);
        }

        Reject();
        return 0;
    }

    /// <summary>The bytes for <see cref="TryHold"/>, for all clients together.</summary>
    public static int MaxHeldBytes { get; } = MemoryBudget.FitTable(RespLimits.MaxHeldBytes, bytesEach: 1);

    /// <summary>Reserves memory for a transaction, watched keys or an unfinished command, until <see cref="LetGo"/>.</summary>
    /// <returns>Whether enough memory was left.</returns>
    public bool TryHold(int bytes)
    {
        if (Interlocked.Add(ref _held, bytes) <= MaxHeldBytes)
        {
            return true;
        }

        LetGo(bytes);
        return false;
    }

    /// <summary>Releases reserved memory.</summary>
    public void LetGo(int bytes) => Interlocked.Add(ref _held, -bytes);

    public void Leave() => Interlocked.Decrement(ref _connections);

    public void Reject() => Interlocked.Increment(ref _rejected);

    public void Count(int commands) => Interlocked.Add(ref _commands, commands);

    /// <summary>Logs once that a client uses HTTP or TLS on this port.</summary>
    public void WarnOfOtherProtocol(EndPoint? remote)
    {
        if (Interlocked.Exchange(ref _hasWarned, 1) == 0)
        {
            LogOtherProtocol(log, remote);
        }
    }

    /// <summary>Logs a failure whose details must not appear in a reply.</summary>
    /// <returns>The id of the log entry.</returns>
    public string? LogFailure(Exception e)
    {
        var failure = Failure.WithNewId(FailureReason.Internal);
        LogFailed(log, e.GetType().Name, failure.Id, e);
        return failure.Id;
    }

    [LoggerMessage(1, LogLevel.Warning, "{Remote} used HTTP, TLS or another protocol on the Redis port, and the connection was closed. The cause may be an attack by a web page, or a client that is configured to use TLS. This warning appears only once.")]
    private static partial void LogOtherProtocol(ILogger log, EndPoint? remote);

    [LoggerMessage(2, LogLevel.Error, "A Redis command failed ({Kind}, failure {Id}).")]
    private static partial void LogFailed(ILogger log, string kind, string? id, Exception e);
}
