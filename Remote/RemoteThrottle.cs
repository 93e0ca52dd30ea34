using Grpc.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Remote.Asking;
using Throttle.Remote.Messages;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <summary>
/// A throttle whose rules and buckets are in a server. All callers share one connection, and requests that are made at the same time travel together.
/// Safe from any number of threads.
/// </summary>
/// <remarks>
/// <para>If the server does not answer, <see cref="RemoteThrottleOptions.OnError"/> decides, and <see cref="Decision.Error"/> tells why.
/// The server takes back what it grants too late. If the connection breaks, permits may be lost, and a request with an id is
/// sent a second time.</para>
/// <para>The server waits on behalf of its callers, for one hour at most. Longer waits count as one hour.</para>
/// <para>In an outage, the methods that return, settle or renew permits report the failure in their result, as those of a cluster client do.
/// <see cref="InspectAsync"/> throws a <see cref="FailureException"/>. Methods without a decision throw an <see cref="UnauthorizedAccessException"/> if
/// the token does not allow them.</para>
/// </remarks>
public sealed partial class RemoteThrottle : IThrottle, IRemoteThrottle, IFailsWithoutRule, IDisposable
{
    internal const string HttpPortHint = "answers HTTP/1.1, but not gRPC; use the server's gRPC port, which is 8081 by default.";

    private const string Nobody = "remote";
    private const int MaxMessageBytes = 1024 * 1024;

    private readonly string _target;
    private readonly ILogger _log;
    private readonly RemoteThrottleOptions _options;
    private readonly Metadata _headers;
    private readonly AskConnection _asking;
    private readonly FailureLog _failures;
    private readonly KnownRules _rules;
    private readonly RemoteWaits _waits;

    /// <summary>Creates a throttle. It connects with the first request.</summary>
    /// <param name="address">The server's address for gRPC. With <c>https</c>, the connection is encrypted.</param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <param name="log">Creates the log for failures; null for none.</param>
    /// <exception cref="ArgumentException">The address has neither http nor https, or an option is out of range.</exception>
    public RemoteThrottle(Uri address, RemoteThrottleOptions? options = null, ILoggerFactory? log = null)
        : this(options, new ConnectionString([ConnectionString.ParseUrl($"{address ?? throw new ArgumentNullException(nameof(address))}")]), log)
    {
    }

    internal RemoteThrottle(RemoteThrottleOptions? options, ConnectionString servers, ILoggerFactory? log)
    {
        _options = options ?? new();
        _options.Check();
        (Servers, _target, _log) = (servers, servers.ToString(), (log ?? NullLoggerFactory.Instance).CreateLogger<RemoteThrottle>());
        _rules = new(new Rule { Id = Nobody, Limit = new UnlimitedSpec(), OnError = _options.OnError }, _options.TimeProvider);
        _headers = (_options.Token ?? servers.Token) is { } token ? new() { { "authorization", $"Bearer {token}" } } : [];
        _headers.Add(ClientHeaders.ReadsHolds, "true");
        _asking = new(servers.Addresses, new(
            Timeouts.OfCall(_options.Timeout),
            _options.KeepAliveInterval,
            _options.RealTime,
            _options.SslOptions,
            () => [.. _headers, new(ClientHeaders.FailClosed, _rules.Tag)],
            TakeRules,
            _changes.Announce));
        _supplies = new(_options.TimeProvider, _options.MaxPrefetch);
        _failures = new(Log, TimeProvider.System);
        _waits = new(this, _asking, new(_options.TimeProvider));
        Spacing = new RemoteSpacing(this);
    }

    /// <inheritdoc/>
    public ICallSpacing Spacing { get; }

    OnError IFailsWithoutRule.OnError => _options.OnError;

    internal ConnectionString Servers { get; }

    /// <summary>Creates a throttle for one or more servers of a cluster. It connects with the first request, and fails over among them.</summary>
    /// <param name="connectionString">
    /// Addresses for gRPC, such as <c>http://a:8081,http://b:8081</c>, or <c>Endpoint=http://a:8081;Token=secret</c>. A DNS name stands for all of its
    /// IP addresses.
    /// </param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <param name="log">Creates the log for failures; null for none.</param>
    /// <exception cref="ArgumentException">The connection string cannot be read, or an option is out of range.</exception>
    public static RemoteThrottle Create(string connectionString, RemoteThrottleOptions? options = null, ILoggerFactory? log = null) =>
        new(options, ConnectionString.Parse(connectionString), log);

    /// <inheritdoc/>
    public async ValueTask<Failure?> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        (await SendAsync(new(), [], kept: null, cancellationToken).ConfigureAwait(false)).Failure;

    /// <inheritdoc/>
    public ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        _waits.AppliesTo(request) ? WaitAsync(request, cancellationToken) : AskAsync(request, whenDue: true, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<Decision> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        AskAsync(request, whenDue: false, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<Decision> PeekAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        AskAsync(request.KeepTicks > 0 ? request : request with { Id = null }, new() { Peek = true }, kept: null, cancellationToken);

    /// <inheritdoc/>
    /// <remarks>At most 1,000 requests.</remarks>
    public async ValueTask<IReadOnlyList<Decision>> ReserveEachAsync(
        IReadOnlyList<ThrottleRequest> requests, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(requests);
        var message = new Wire.AcquireEachRequest();
        message.Requests.Add(requests.Select(request => RequestMessages.Write(request)));
        var answer = await SendAsync(message, requests, kept: null, cancellationToken).ConfigureAwait(false);
        if (answer.Failure is { } failure)
        {
            var decisions = new List<Decision>();
            foreach (var request in requests)
            {
                decisions.Add(await _rules.DecideAsync(request, failure, Asked.Reserve, CancellationToken.None).ConfigureAwait(false));
            }

            return decisions;
        }

        var response = answer.Response!;
        return response.Errors.Count == 0
            ? response.Decisions.Select((decision, i) => Read(requests[i], decision)).ToArray()
            : throw AnswerMessages.FaultsOf(response.Errors);
    }

    /// <summary>
    /// Ends the connection. Requests without an answer are decided as if the server had not answered. Permits that were taken ahead go back, which
    /// this method does not wait for.
    /// </summary>
    public void Dispose()
    {
        _asking.Close();
        _ = EndAsync();
    }

    private ValueTask<Decision> WaitAsync(in ThrottleRequest request, CancellationToken cancellationToken) =>
        _waits.AcquireAsync(
            request, (asked, kept) => AskAsync(asked, new() { WhenDue = true }, kept, cancellationToken), cancellationToken);

    private ValueTask<Decision> AskAsync(in ThrottleRequest request, bool whenDue, CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<Decision>(cancellationToken)
        : TryAnswer(request, out var known, out var decision) ? new(decision)
        : known is null ? AskAsync(request, new() { WhenDue = whenDue }, kept: null, cancellationToken)
        : AskAndLearnAsync(known, request, new() { WhenDue = whenDue }, cancellationToken);

    private async ValueTask<Decision> AskAndLearnAsync(
        KnownRequest known, ThrottleRequest request, Wire.AcquireEachRequest message, CancellationToken cancellationToken)
    {
        var decision = await AskAsync(request, message, kept: null, cancellationToken).ConfigureAwait(false);
        known.Learn(request, decision);
        return decision;
    }

    private async ValueTask<Decision> AskAsync(
        ThrottleRequest request, Wire.AcquireEachRequest message, KeptAnswer? kept, CancellationToken cancellationToken)
    {
        message.Requests.Add(RequestMessages.Write(request));
        var answer = await SendAsync(message, [request], kept, cancellationToken).ConfigureAwait(false);
        if (answer.Failure is { } failure)
        {
            var asked = message.Peek ? Asked.Peek : message.WhenDue ? Asked.WhenDue : Asked.Reserve;
            return await _rules.DecideAsync(request, failure, asked, cancellationToken).ConfigureAwait(false);
        }

        return answer.Response!.Errors is [var error, ..]
            ? throw AnswerMessages.FaultOf(error)
            : Read(request, answer.Response.Decisions[0]);
    }

    private Decision Read(in ThrottleRequest request, Wire.Decision message)
    {
        var decision = AnswerMessages.Read(request, message);
        _rules.Note(request, decision);
        return decision;
    }

    /// <summary>Sends requests, and returns the answer of the server or the reason why there is none.</summary>
    private async ValueTask<(Wire.AcquireEachResponse? Response, Failure? Failure)> SendAsync(
        Wire.AcquireEachRequest message, IReadOnlyList<ThrottleRequest> requests, KeptAnswer? kept, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();

        // A larger message would end the stream of all callers.
        var bytes = message.CalculateSize();
        if (bytes > MaxMessageBytes)
        {
            throw new ArgumentException($"The message with the request is {bytes} bytes long; use 0 to {MaxMessageBytes}.", nameof(requests));
        }

        if (_asking.Outage is { } outage)
        {
            return (null, FailureOf(outage));
        }

        try
        {
            var isRepeatable = message.Peek || requests.All(request => request.Id is not null);
            var response = await _asking.AskAsync(message, bytes, isRepeatable, kept, cancellationToken).ConfigureAwait(false);
            if (response.Errors is not [{ Code: not (int)StatusCode.InvalidArgument } error, ..])
            {
                return (response, null);
            }

            throw new RpcException(new((StatusCode)error.Code, error.Message));
        }
        catch (Exception e) when (e is RpcException or TimeoutException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return (null, FailureOf(e));
        }
    }

    private Failure FailureOf(Exception e) => _failures.Tell(
        e switch
        {
            TimeoutException or RpcException { StatusCode: StatusCode.DeadlineExceeded } => FailureReason.NoAnswer,
            RpcException { StatusCode: StatusCode.Unavailable or StatusCode.Cancelled } => FailureReason.OwnerUnreachable,
            RpcException { StatusCode: StatusCode.ResourceExhausted } => FailureReason.Overloaded,
            _ => FailureReason.Internal,
        },
        _target,
        e);

    private void TakeRules(Wire.FailClosedRules rules)
    {
        if (_rules.Take(rules) is { } fault)
        {
            LogUnreadable(_log, fault);
        }

        _changes.Announce();
    }

    private void Log(Failure failure, string server, Exception thrown)
    {
        if (thrown.Message.Contains("HTTP_1_1_REQUIRED", StringComparison.Ordinal))
        {
            LogHttpPort(_log, server, failure.Id);
        }
        else
        {
            LogFailure(_log, thrown, server, failure.Id);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The throttle at {Server} did not answer (failure {Id})")]
    private static partial void LogFailure(ILogger log, Exception reason, string server, string? id);

    [LoggerMessage(2, LogLevel.Error, "{Server} " + HttpPortHint + " (failure {Id})")]
    private static partial void LogHttpPort(ILogger log, string server, string? id);

    [LoggerMessage(3, LogLevel.Warning, "This client cannot read the server's rules with on-error: deny, so OnError decides in an outage. Upgrade it")]
    private static partial void LogUnreadable(ILogger log, Exception reason);
}
