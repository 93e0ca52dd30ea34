using System.Buffers;
using System.Diagnostics.Metrics;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using Throttle.Core.Failures;
using Throttle.Core.Time;
using Throttle.Server.Hosting;

namespace Throttle.Server.Http;

/// <summary>
/// Limits what all clients of the HTTP server can use at once: connections, requests, memory for bodies, and processor time. Anything beyond gets the
/// status 503 with <c>Retry-After</c>, or RESOURCE_EXHAUSTED if it is a gRPC call. Health checks and metrics are always answered.
/// </summary>
/// <param name="options">The limits.</param>
/// <param name="isBehind">Tells when the server is asked for more than it can do.</param>
internal sealed class HttpRoom(ServerOptions options, Func<bool> isBehind)
{
    /// <summary>Enough requests to keep the processors busy. More would only wait for one another.</summary>
    public const int FewRequests = 32;

    private const string MeterName = "Throttle.Http";

    // The most that a client can send ahead of its requests. The default of 1 MiB would take 10 GiB for 10,000 connections.
    private const int MaxReadAheadBytes = 64 * 1024;

    // A gRPC call does not tell the size of its message before it sends it. Most messages are much smaller.
    private const int MessageBytes = 16 * 1024;

    private static readonly TimeSpan Patience = Timeouts.OfStep(TimeSpan.FromSeconds(1));

    private static readonly byte[] Refusal = Encoding.ASCII.GetBytes(
        $"HTTP/1.1 503 Service Unavailable\r\nRetry-After: {Failure.RetryAfter.TotalSeconds:0}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");

    /// <summary>The first frame of a server, and GOAWAY with the code ENHANCE_YOUR_CALM, which gRPC clients take for RESOURCE_EXHAUSTED.</summary>
    private static readonly byte[] Http2Refusal =
        [0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 28, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 11, .. "too many connections"u8];

    private long _connections;
    private long _requests;
    private long _bodyBytes;
    private long _refusedConnections;
    private long _refusedRequests;
    private long _refusedBodies;
    private long _refusedByDelay;

    /// <summary>Limits the memory of each connection, and adds the meter to the metrics of the server.</summary>
    public static void AddTo(IServiceCollection services) => services
        .Configure<SocketTransportOptions>(sockets => sockets.MaxReadBufferSize = MaxReadAheadBytes)
        .ConfigureOpenTelemetryMeterProvider(metrics => metrics.AddMeter(MeterName));

    /// <summary>Limits the requests of an application, and creates the metrics.</summary>
    public void AddTo(IApplicationBuilder app)
    {
        app.Use(PassAsync);
        var meter = app.ApplicationServices.GetRequiredService<IMeterFactory>().Create(MeterName);
        var startedAt = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        meter.CreateObservableGauge("throttle.start.time", () => startedAt, "s", "The start of this server, as Unix time.");
        meter.CreateObservableCounter(
            "throttle.http.refused",
            () => new[] { Of(_refusedConnections, "connections"), Of(_refusedRequests, "requests"), Of(_refusedBodies, "body_bytes"), Of(_refusedByDelay, "delay") },
            "{request}",
            "Connections and requests that were refused because there were too many, by the limit that was reached.");

        static Measurement<long> Of(long count, string limit) => new(count, new KeyValuePair<string, object?>("limit", limit));
    }

    /// <summary>Serves a connection, unless there are too many.</summary>
    public async Task ConnectAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            if (Interlocked.Increment(ref _connections) <= options.MaxConnections)
            {
                await next(connection).ConfigureAwait(false);
                return;
            }

            Interlocked.Increment(ref _refusedConnections);
            await RefuseAsync(connection.Transport).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _connections);
        }
    }

    /// <summary>Passes a request on, unless there are too many or their bodies need too much memory.</summary>
    private Task PassAsync(HttpContext context, RequestDelegate next)
    {
        var bytes = BodyBytesOf(context);
        var (requests, bodyBytes) = (Interlocked.Increment(ref _requests), bytes == 0 ? 0 : Interlocked.Add(ref _bodyBytes, bytes));
        var answering = requests > options.MaxRequests && !IsForOperators(context) ? RefuseAsync(context, ref _refusedRequests)
            : bodyBytes > options.MaxBodyMemory ? RefuseAsync(context, ref _refusedBodies)
            : requests > FewRequests && isBehind() && !IsForOperators(context) ? RefuseAsync(context, ref _refusedByDelay)
            : HasUnknownSize(context) ? CountBodyAsync(context, next)
            : next(context);
        if (!answering.IsCompletedSuccessfully)
        {
            return LeaveAfterAsync(answering, bytes);
        }

        Leave(bytes);
        return Task.CompletedTask;
    }

    /// <summary>Returns the size of the body if the client tells it; see <see cref="CountBodyAsync"/>.</summary>
    private static long BodyBytesOf(HttpContext context) =>
        context.Request.ContentLength is { } length ? Math.Min(length, ApiLimits.MaxRulesBodyBytes)
            : GrpcAnswer.IsCall(context.Request.ContentType) ? MessageBytes
            : 0;

    private static bool HasUnknownSize(HttpContext context) =>
        context.Request.ContentLength is null
        && context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true }
        && !GrpcAnswer.IsCall(context.Request.ContentType);

    /// <summary>.NET clients send JSON in chunks. If each such body counted as the largest one, a small server would take only 16.</summary>
    private async Task CountBodyAsync(HttpContext context, RequestDelegate next)
    {
        using var body = new ChunkedBody(this, options.MaxBodyMemory);
        context.Features.Set<IBodyRoom>(body);
        await next(context).ConfigureAwait(false);
    }

    /// <summary>Whether a request is a health check or asks for the metrics.</summary>
    public static bool IsForOperators(HttpContext context) =>
        context.Request.Path.StartsWithSegments("/health", StringComparison.Ordinal)
        || context.Request.Path.StartsWithSegments("/healthcheck", StringComparison.Ordinal)
        || context.Request.Path.StartsWithSegments("/metrics", StringComparison.Ordinal)
        || context.Request.Path.StartsWithSegments("/grpc.health.v1.Health", StringComparison.Ordinal);

    private static Task RefuseAsync(HttpContext context, ref long refused)
    {
        Interlocked.Increment(ref refused);
        var isGrpc = GrpcAnswer.IsCall(context.Request.ContentType);
        var status = isGrpc ? StatusCodes.Status429TooManyRequests : StatusCodes.Status503ServiceUnavailable;
        return ProblemJson.WriteAsync(context, Overloaded(status));
    }

    private static ApiProblem Overloaded(int status) =>
        new(status, "overloaded", "The server has too many requests at the moment; try again later.")
        {
            RetryAfterTicks = Failure.RetryAfter.Ticks,
        };

    /// <summary>Answers the first request of a connection, and lets the server close it.</summary>
    private static async Task RefuseAsync(IDuplexPipe client)
    {
        using var patience = new CancellationTokenSource(Patience, TimeProvider.System);
        try
        {
            // A client does not expect an answer before it has asked.
            var read = await client.Input.ReadAsync(patience.Token).ConfigureAwait(false);
            var isHttp2 = new SequenceReader<byte>(read.Buffer).IsNext("PRI"u8);
            client.Input.AdvanceTo(read.Buffer.End);
            await client.Output.WriteAsync(isHttp2 ? Http2Refusal : Refusal, patience.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            // The client has sent nothing, or has closed the connection.
        }
    }

    private async Task LeaveAfterAsync(Task answering, long bytes)
    {
        try
        {
            await answering.ConfigureAwait(false);
        }
        finally
        {
            Leave(bytes);
        }
    }

    private void Leave(long bytes)
    {
        Interlocked.Decrement(ref _requests);
        if (bytes != 0)
        {
            Interlocked.Add(ref _bodyBytes, -bytes);
        }
    }

    private sealed class ChunkedBody(HttpRoom room, long maxBytes) : IBodyRoom, IDisposable
    {
        private long _bytes;

        public ApiProblem? Reserve(long bytes)
        {
            var more = Math.Max(0, bytes - _bytes);
            _bytes += more;
            if (Interlocked.Add(ref room._bodyBytes, more) <= maxBytes)
            {
                return null;
            }

            Interlocked.Increment(ref room._refusedBodies);
            return Overloaded(StatusCodes.Status503ServiceUnavailable);
        }

        public void Dispose() => Interlocked.Add(ref room._bodyBytes, -_bytes);
    }
}
