using System.Globalization;
using System.Net;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Throttle.Server;
using Throttle.Server.Grpc;
using Throttle.Server.Grpc.Protocol;
using ServingStatus = Throttle.Server.Grpc.Protocol.HealthCheckResponse.Types.ServingStatus;

namespace Throttle.Tests.Server.Grpc;

/// <summary>A gRPC client of a node.</summary>
internal sealed class GrpcCaller : IDisposable
{
    private readonly GrpcChannel _channel;

    /// <summary>Creates a client of a node that was started with <see cref="Listen"/>.</summary>
    public GrpcCaller(ThrottleServer server, TimeSpan? deadline = null)
        : this(server.Listeners.Single(listener => listener.IsHttp2).EndPoint!.Port, deadline)
    {
    }

    /// <summary>Creates a client of a port of this machine.</summary>
    /// <param name="port">The port.</param>
    /// <param name="deadline">A deadline for every call that only the server watches. The client's own timer would race the server's answer.</param>
    public GrpcCaller(int port, TimeSpan? deadline = null)
    {
        Port = port;
        var options = new GrpcChannelOptions();
        if (deadline is { } time)
        {
            (options.HttpClient, options.DisposeHttpClient) = (new(), true);
            options.HttpClient.DefaultRequestHeaders.Add("grpc-timeout", string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0}m"));
        }

        _channel = GrpcChannel.ForAddress(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{Port}"), options);
        Invoker = _channel.CreateCallInvoker();
    }

    public int Port { get; }

    public CallInvoker Invoker { get; }

    /// <summary>Lets a server answer gRPC on a free port.</summary>
    public static void Listen(ServerBuilder server) => server.Get<GrpcOptions>().EndPoint = new(IPAddress.Loopback, 0);

    /// <summary>Calls a method, such as <c>package.Service/Method</c>.</summary>
    /// <param name="method">The name of the service and of the method.</param>
    /// <param name="request">The request.</param>
    /// <param name="token">The caller's token; null for none.</param>
    public async Task<TResponse> AskAsync<TRequest, TResponse>(string method, TRequest request, string? token = null)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var metadata = token is null ? null : new Metadata { { "authorization", $"Bearer {token}" } };
        using var call = Invoker.AsyncUnaryCall(MethodOf<TRequest, TResponse>(method), null, new CallOptions(metadata), request);
        return await call;
    }

    /// <summary>Asks for the health of the whole server.</summary>
    public async Task<ServingStatus> HealthAsync() => (await AskAsync<HealthCheckRequest, HealthCheckResponse>("grpc.health.v1.Health/Check", new())).Status;

    /// <summary>Calls a method, and returns the status of its error, which it must have.</summary>
    public async Task<Status> FailAsync<TRequest, TResponse>(string method, TRequest request, string? token = null)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        (await Assert.ThrowsAsync<RpcException>(() => AskAsync<TRequest, TResponse>(method, request, token))).Status;

    /// <summary>Calls a method with the bytes of a message, and returns those of the answer.</summary>
    public async Task<byte[]> AskBytesAsync(string method, byte[] message)
    {
        var slash = method.IndexOf('/', StringComparison.Ordinal);
        var bytes = Marshallers.Create<byte[]>(value => value, value => value);
        using var call = Invoker.AsyncUnaryCall(new Method<byte[], byte[]>(MethodType.Unary, method[..slash], method[(slash + 1)..], bytes, bytes), null, default, message);
        return await call;
    }

    /// <summary>Calls a method with the bytes of a message, and returns everything that the caller sees: the answer, or the error with its fields.</summary>
    public async Task<string> AskRawAsync(string method, byte[] message)
    {
        try
        {
            return Encoding.UTF8.GetString(await AskBytesAsync(method, message));
        }
        catch (RpcException e)
        {
            return $"{e.Status}\n{string.Join('\n', e.Trailers.Select(entry => entry.IsBinary ? $"{entry.Key}: {Encoding.UTF8.GetString(entry.ValueBytes)}" : $"{entry}"))}";
        }
    }

    /// <summary>Describes a method for a call that is not unary.</summary>
    public static Method<TRequest, TResponse> MethodOf<TRequest, TResponse>(string method, MethodType type = MethodType.Unary)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var slash = method.IndexOf('/', StringComparison.Ordinal);
        return new(type, method[..slash], method[(slash + 1)..], Marshal<TRequest>(), Marshal<TResponse>());
    }

    public void Dispose() => _channel.Dispose();

    private static Marshaller<T> Marshal<T>()
        where T : class, IMessage<T>, new() => Marshallers.Create(message => message.ToByteArray(), new MessageParser<T>(() => new T()).ParseFrom);
}
