using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.AspNetCore.Http;
using Throttle.Server.Http;

namespace Throttle.Server.Grpc;

/// <summary>Puts an <see cref="AnswerReplay"/> around gRPC methods, for calls with the metadata <c>idempotency-key</c>.</summary>
internal sealed class GrpcReplay(AnswerReplay replay) : Interceptor
{
    /// <inheritdoc/>
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        context.GetHttpContext() is var http && http.ReadId() is not null && http.GetEndpoint()?.Metadata.GetMetadata<OwnIdempotencyAttribute>() is null
            ? ContinueOnceAsync(request, context, continuation)
            : continuation(request, context);

    /// <inheritdoc/>
    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation) => context.GetHttpContext().ReadId() is { } id
            ? throw new ApiProblemException(ApiProblem.InvalidField(IdempotencyKey.Header, $"'{id}'", "none for a stream, which has many requests"))
            : continuation(requestStream, responseStream, context);

    /// <summary>Makes a call, or returns its first answer if it is a repeat.</summary>
    /// <param name="http">The call.</param>
    /// <param name="request">The call's message.</param>
    /// <param name="isEdit">See <see cref="AnswerReplay.RunAsync"/>.</param>
    /// <param name="run">Makes the call.</param>
    /// <param name="isFinal">Whether a repeat should get this answer; null if it always should.</param>
    public async Task<TResponse> RunAsync<TResponse>(HttpContext http, IMessage request, bool isEdit, Func<Task<TResponse>> run, Func<TResponse, bool>? isFinal = null)
        where TResponse : class
    {
        var response = Activator.CreateInstance<TResponse>();
        var stored = await replay.RunAsync(http, request.ToByteArray(), isEdit, async () =>
        {
            response = await run().ConfigureAwait(false);
            return isFinal?.Invoke(response) == false ? null : ((IMessage)response).ToByteArray();
        }).ConfigureAwait(false);
        ((IMessage)response).MergeFrom(stored ?? []);
        return response;
    }

    private Task<TResponse> ContinueOnceAsync<TRequest, TResponse>(TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
        where TRequest : class
        where TResponse : class => RunAsync(context.GetHttpContext(), (IMessage)request, isEdit: false, () => continuation(request, context));
}
