using System.Globalization;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Throttle.Server.Http;

namespace Throttle.Server.Grpc;

/// <summary>Answers exceptions of gRPC methods with the same problems as those of the HTTP API.</summary>
internal sealed class GrpcProblems(ExceptionProblems problems) : Interceptor
{
    /// <inheritdoc/>
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        try
        {
            return await continuation(request, context).ConfigureAwait(false);
        }
        catch (Exception e) when (IsProblem(e, context))
        {
            throw ErrorOf(e, context);
        }
    }

    /// <inheritdoc/>
    public override async Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation)
    {
        try
        {
            await continuation(requestStream, responseStream, context).ConfigureAwait(false);
        }
        catch (Exception e) when (IsProblem(e, context))
        {
            throw ErrorOf(e, context);
        }
    }

    /// <summary>Whether an exception needs an answer. A caller that has gone, or whose deadline has passed, gets none.</summary>
    private static bool IsProblem(Exception e, ServerCallContext context) => e is not RpcException && !context.CancellationToken.IsCancellationRequested;

    private RpcException ErrorOf(Exception e, ServerCallContext context)
    {
        var problem = problems.ProblemOf(context.GetHttpContext().Request, e);
        var (code, trailers) = (StatusCode.Unknown, new Metadata());
        foreach (var (name, value) in GrpcAnswer.FieldsOf(problem))
        {
            switch (name)
            {
                case GrpcAnswer.StatusField:
                    code = (StatusCode)int.Parse(value, CultureInfo.InvariantCulture);
                    break;
                case GrpcAnswer.DetailsField:
                    trailers.Add(name, Convert.FromBase64String(value.PadRight((value.Length + 3) / 4 * 4, '=')));
                    break;
                case not "grpc-message":
                    trailers.Add(name, value);
                    break;
            }
        }

        if (problem.OutcomeUnknown == true)
        {
            trailers.Add("outcome-unknown", "true");
        }

        // Metadata is ASCII. Other ids come from the caller, which knows them.
        if (problem.Id is { } id && !id.AsSpan().ContainsAnyExceptInRange('!', '~'))
        {
            trailers.Add(IdempotencyKey.Header, id);
        }

        return new(new Status(code, problem.Detail ?? ""), trailers);
    }
}
