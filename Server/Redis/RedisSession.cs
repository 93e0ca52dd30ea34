using System.Diagnostics;
using System.Net;
using System.Runtime.CompilerServices;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Server.Access;
using Throttle.Server.Hosting;
using Throttle.Server.Http;

namespace Throttle.Server.Redis;

/// <summary>The state of one connection: its settings, and the commands that wait for an answer. Not safe for concurrent use.</summary>
/// <param name="front">The state that all connections share.</param>
/// <param name="arguments">The arguments of the received command.</param>
/// <param name="writer">Writes the replies in order.</param>
/// <param name="id">The number of the connection.</param>
/// <param name="remote">The address of the client.</param>
/// <param name="local">The address at which the client has reached this node.</param>
/// <param name="flush">Sends the written answers.</param>
/// <param name="waiting">Cancels waits when the client disconnects or the node stops.</param>
internal sealed class RedisSession(
    RedisState front, RespParser arguments, RespWriter writer, long id, EndPoint? remote, EndPoint? local, Func<ValueTask> flush, CancellationToken waiting)
{
    // The most buckets to ask together. An HTTP batch has the same limit.
    private const int MaxPending = ApiLimits.MaxBatch;

    // The number of entries for which memory is kept while the connection is idle.
    private const int MaxKeptPending = 64;

    private readonly List<PendingRate> _pending = [];
    private readonly RespParser _received = arguments;

    // The current command: the received one, or one of the running transaction.
    private RespParser _arguments = arguments;
    private RedisTransaction? _transaction;
    private RedisWatch? _watch;
    private PendingRequests? _requests;

    // The token that allowed the current command, if it is only for some rules.
    private AccessToken? _limited;

    public RedisState Front => front;

    public RespParser Arguments => _arguments;

    public RespWriter Writer => writer;

    public long Id => id;

    public EndPoint? Remote => remote;

    /// <summary>The address at which the client has reached this node; empty if unknown.</summary>
    public string Host => local is not IPEndPoint { Address: var address } ? ""
        : (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();

    public int Port => (local as IPEndPoint)?.Port ?? 0;

    public CancellationToken Waiting => waiting;

    /// <summary>The name that the client chose; empty for none.</summary>
    public string Name { get; set; } = "";

    /// <summary>The token that the client has sent; null for none.</summary>
    public AccessToken? Token { get; set; }

    /// <summary>Whether the connection ends after the written answers.</summary>
    public bool IsClosing { get; set; }

    /// <summary>Whether commands are queued instead of run.</summary>
    public bool HasTransaction => _transaction is not null;

    /// <summary>Whether the commands of a transaction are running.</summary>
    public bool IsExecuting => !ReferenceEquals(_arguments, _received);

    /// <summary>The number of queued commands; -1 outside a transaction.</summary>
    public int QueuedCount => _transaction?.Count ?? -1;

    /// <summary>The number of watched keys.</summary>
    public int WatchedCount => _watch?.Count ?? 0;

    /// <summary>Sends the answers so far, before a command that may wait. Completes when the client has read enough of them.</summary>
    public ValueTask FlushAsync() => flush();

    /// <summary>Runs the command in the arguments. If it does not complete at once, the next one must wait for it.</summary>
    public ValueTask DoAsync()
    {
        var command = RedisCommands.Find(_arguments[0]);
        if (_transaction is { } transaction)
        {
            return QueueAsync(command, transaction);
        }

        if (_pending.Count == 0 && command is { Name: "throttle.acquire" } && (command.FaultOf(_arguments) ?? AccessFault(command)) is null
            && RuleCommands.TryReadPlain(this, out var request))
        {
            return (_requests ??= new(this)).AskAsync(request);
        }

        if (_requests is { Count: > 0 })
        {
            return DrainAndDoAsync();
        }

        if (command is not null && command.IsRate)
        {
            return !command.Takes(_arguments.Count) ? Refuse(command.WrongArity)
                : front.AskNeedsToken && AccessFault(command) is { } fault ? Refuse(fault)
                : command.Run(this);
        }

        return _pending.Count > 0 ? DrainAndDoAsync() : DoOtherAsync(command);
    }

    /// <summary>Asks a bucket at once if it is in this process, otherwise together with those of the next commands.</summary>
    public ValueTask AskAsync(RateDialect dialect, RateNumbers numbers, in InlineCall call)
    {
        if (_pending.Count == 0 && front.Limits.TryAsk(call, out var decision))
        {
            RateReply.Write(writer, dialect, numbers, decision);
            return default;
        }

        return HoldAsync(new(dialect, numbers, call));
    }

    /// <summary>Answers a rate-limit command with an error. The answer keeps its place in the order.</summary>
    public ValueTask Refuse(string error)
    {
        if (_pending.Count > 0)
        {
            return HoldAsync(new(default, null, default, error));
        }

        writer.Error(error);
        return default;
    }

    /// <summary>Asks the delayed buckets and writes the answers.</summary>
    public ValueTask DrainAsync() => _pending.Count > 0 ? DrainAllAsync() : _requests?.DrainAsync() ?? default;

    /// <summary>The size of the session's buffers.</summary>
    public int Capacity => _received.Capacity + (_transaction?.Commands.Length ?? 0) + (_pending.Capacity * Unsafe.SizeOf<PendingRate>());

    /// <summary>The bytes that stay between two reads, apart from a transaction, which reserves its own.</summary>
    public int KeptBytes => _received.Capacity + (_watch?.Bytes ?? 0);

    /// <summary>Frees large buffers after all received commands have finished.</summary>
    public void Release()
    {
        _received.Release();
        if (_pending.Count == 0 && _pending.Capacity > MaxKeptPending)
        {
            _pending.Capacity = 0;
        }
    }

    /// <summary>Starts a transaction, which queues commands.</summary>
    /// <exception cref="RedisException">A transaction has already been started.</exception>
    public void BeginTransaction() => _transaction = _transaction is null
        ? new(front)
        : throw new RedisException("ERR MULTI calls can not be nested");

    /// <summary>Discards the queued commands and the watched keys.</summary>
    /// <returns>Whether there was a transaction.</returns>
    public bool EndTransaction()
    {
        var ended = _transaction;
        ended?.Clear();
        (_transaction, _watch) = (null, null);
        return ended is not null;
    }

    /// <summary>Watches keys until the next transaction ends.</summary>
    public ValueTask WatchAsync(string[] keys) => (_watch ??= new()).AddAsync(front.Limits, keys);

    /// <summary>Stops watching all keys.</summary>
    public void Unwatch() => _watch = null;

    /// <summary>Runs the queued commands in order, and sends their answers together.</summary>
    /// <exception cref="RedisException">There is no transaction, or it was aborted. No command ran.</exception>
    public async ValueTask ExecuteAsync()
    {
        var (transaction, watch) = (_transaction ?? throw new RedisException("ERR EXEC without MULTI"), _watch);
        (_transaction, _watch) = (null, null);
        try
        {
            if (transaction.IsAborted)
            {
                throw new RedisException("EXECABORT Transaction discarded because of previous errors.");
            }

            if (watch is not null && await watch.IsChangedAsync(front.Limits).ConfigureAwait(false))
            {
                writer.NullArray();
                return;
            }

            writer.Array(transaction.Count);
            front.Count(transaction.Count);
            await DoEachAsync(transaction.Commands).ConfigureAwait(false);
        }
        finally
        {
            transaction.Clear();
        }
    }

    /// <summary>Throws if the token that allowed the command is not valid for every rule of a request.</summary>
    public void CheckRules(in ThrottleRequest request) => ThrowIfUncovered(_limited?.FindUncovered(front.Rules.Current, request));

    /// <summary>Throws if the token that allowed the command is not valid for every rule of a lease or a hold.</summary>
    public void CheckProof(string leaseOrHold) => ThrowIfUncovered(_limited?.FindUncovered(front.Rules.Current, leaseOrHold));

    private void ThrowIfUncovered(string? rule)
    {
        if (rule is not null && _limited is { IsLimited: true } token)
        {
            throw new RedisException(
                $"NOPERM The token '{token.Name}' is valid for the rules {string.Join(", ", token.Rules)}; this command concerns the rule '{ShownText.Of(rule)}'.");
        }
    }

    /// <summary>Returns the reason why the client may not use a command, or null.</summary>
    private string? AccessFault(RedisCommand command)
    {
        _limited = null;
        var hasProof = command.HasProof?.Invoke(_arguments) == true;
        var scope = hasProof ? AccessScopes.Ask : command.Scope;
        if (scope == AccessScopes.None || (scope == AccessScopes.Ask && !front.AskNeedsToken) || front.TrustsUnauthenticated(remote))
        {
            return null;
        }

        // A connection can outlast its token.
        Token = Token is null ? null : front.Current(Token);
        if (Token is null)
        {
            return front.HaveTokens
                ? $"NOAUTH Authentication required: this command needs a token with the scope {scope.ToString().ToLowerInvariant()}; send it with AUTH first."
                : $"NOPERM Without a token, only clients on this machine may use this command, not {remote}.";
        }

        if (!Token.Scopes.HasFlag(scope))
        {
            return $"NOPERM The token '{Token.Name}' has the scopes {Token.Scopes.ToString().ToLowerInvariant()}; this command needs {scope.ToString().ToLowerInvariant()}.";
        }

        // A command with a proof or with attributes checks its rules when it has read them.
        _limited = Token.IsLimited ? Token : null;
        return hasProof || !Token.IsLimited || (command.HasRule && (AttributeArguments.AreNamed(_arguments) || Token.Covers(RedisText.Of(_arguments[1], "rule"))))
            ? null
            : $"NOPERM The token '{Token.Name}' is valid for the rules {string.Join(", ", Token.Rules)}; name one of them and a key.";
    }

    private async ValueTask DoEachAsync(ReadOnlyMemory<byte> commands)
    {
        _arguments = new();
        try
        {
            while (!commands.IsEmpty)
            {
                var result = _arguments.Read(commands.Span, out var taken);
                Debug.Assert(result == RespResult.Command, "The queue contains only complete commands.");
                commands = commands[taken..];
                await DoAsync().ConfigureAwait(false);
                if (writer.Waiting >= RespWriter.MaxWaiting)
                {
                    await FlushAsync().ConfigureAwait(false);
                }
            }

            await DrainAsync().ConfigureAwait(false);
        }
        finally
        {
            _arguments = _received;
        }
    }

    /// <summary>Queues a command. An invalid command gets an error at once, and aborts the whole transaction.</summary>
    private ValueTask QueueAsync(RedisCommand? command, RedisTransaction transaction)
    {
        var fault = command is null ? RedisCommands.Unknown(_arguments) : command.FaultOf(_arguments) ?? AccessFault(command);
        if (fault is null && command!.IsNeverQueued)
        {
            return DoOtherAsync(command);
        }

        if (fault is not null && command is { Name: "exec" })
        {
            EndTransaction();
            writer.Error("EXECABORT Transaction discarded because of: " + fault["ERR ".Length..]);
            return default;
        }

        fault ??= transaction.TryAdd(_arguments);
        if (fault is null)
        {
            writer.Simple("QUEUED");
            return default;
        }

        transaction.Abort();
        writer.Error(fault);
        return default;
    }

    private ValueTask HoldAsync(in PendingRate pending)
    {
        _pending.Add(pending);
        return _pending.Count < MaxPending ? default : DrainAllAsync();
    }

    /// <summary>Runs a command that also writes to the audit log, which can be a file.</summary>
    private async ValueTask EditAsync(RedisCommand command)
    {
        await SocketThreads.LeaveAsync();
        await command.Run(this).ConfigureAwait(false);
    }

    private async ValueTask DrainAndDoAsync()
    {
        await DrainAsync().ConfigureAwait(false);
        await DoAsync().ConfigureAwait(false);
    }

    private async ValueTask DrainAllAsync()
    {
        var calls = _pending.Where(held => held.Error is null).Select(held => held.Call).ToArray();
        Answer<LimiterDecision>[] answers;
        try
        {
            answers = await front.Limits.AskEachAsync(calls, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) when (ReplyTo(e) is { } reply)
        {
            _pending.ForEach(held => writer.Error(held.Error ?? reply));
            _pending.Clear();
            return;
        }

        var next = 0;
        foreach (var held in _pending)
        {
            if (held.Error is { } error)
            {
                writer.Error(error);
            }
            else if (answers[next++] is var answer && answer.Error is { } failure)
            {
                writer.Error(Unavailable(failure));
            }
            else
            {
                RateReply.Write(writer, held.Dialect, held.Numbers!, answer.Value);
            }
        }

        _pending.Clear();
    }

    private ValueTask DoOtherAsync(RedisCommand? command)
    {
        if (command is null)
        {
            writer.Error(RedisCommands.Unknown(_arguments));
            return default;
        }

        if ((command.FaultOf(_arguments) ?? AccessFault(command)) is { } fault)
        {
            writer.Error(fault);
            return default;
        }

        if (command.IsHelp(_arguments))
        {
            WriteHelp(command);
            return default;
        }

        try
        {
            var doing = command.Scope == AccessScopes.Edit ? EditAsync(command) : command.Run(this);
            return doing.IsCompletedSuccessfully ? default : CatchAsync(doing);
        }
        catch (Exception e) when (ReplyTo(e) is { } reply)
        {
            writer.Error(reply);
            return default;
        }
    }

    private void WriteHelp(RedisCommand command)
    {
        writer.Array(command.Subcommands.Length + 1);
        writer.Simple($"{command.Name.ToUpperInvariant()} <subcommand> [<arg> ...]. Subcommands are:");
        Array.ForEach(command.Subcommands, name => writer.Simple(name.ToUpperInvariant()));
    }

    private async ValueTask CatchAsync(ValueTask doing)
    {
        try
        {
            await doing.ConfigureAwait(false);
        }
        catch (Exception e) when (ReplyTo(e) is { } reply)
        {
            writer.Error(reply);
        }
    }

    /// <summary>Returns the error reply for an exception; null if a wait was cancelled.</summary>
    public string? ReplyTo(Exception e)
    {
        switch (e)
        {
            case OperationCanceledException:
                return null;
            case FailureException failed:
                return Unavailable(failed.Failure);
            case RedisException:
                return e.Message;
            case ApiProblemException:
                return "ERR " + e.Message;
            case ArgumentException misuse and not ArgumentNullException:
                return "ERR " + Errors.WithoutParameter(misuse);
            default:
                return $"ERR internal error; the node's log describes it under the id {front.LogFailure(e)}.";
        }
    }

    private static string Unavailable(Failure failure) => $"TRYAGAIN {failure}";
}
