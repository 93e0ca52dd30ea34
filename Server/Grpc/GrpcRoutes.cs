using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Throttle.Server.Http;

namespace Throttle.Server.Grpc;

/// <summary>Maps gRPC services.</summary>
internal static class GrpcRoutes
{
    private const string Unknown = "2";

    /// <summary>Maps a service that takes permits. If asking needs a token on this server, it accepts only callers with one.</summary>
    /// <param name="routes">The server's routes.</param>
    /// <param name="checksRules">Whether the service calls <see cref="TokenPolicies.CheckRules"/> for each request, see <see cref="ApiRoutes.Asks"/>.</param>
    /// <param name="maxMessageBytes">The size of the largest message that the service reads.</param>
    public static void MapGrpc<TService>(this IEndpointRouteBuilder routes, bool checksRules, int maxMessageBytes = ApiLimits.MaxBodyBytes)
        where TService : class
    {
        // These are the options of this service alone, because the host may have others of its own.
        var options = routes.ServiceProvider.GetRequiredService<IOptions<GrpcServiceOptions<TService>>>().Value;
        (options.MaxReceiveMessageSize, options.IgnoreUnknownServices) = (maxMessageBytes, true);
        options.Interceptors.Add<GrpcProblems>();
        options.Interceptors.Add<GrpcReplay>();

        // The builder that MapGrpcService returns does not support all conventions. A group does.
        var group = routes.MapGroup("");
        group.MapGrpcService<TService>();
        group.Asks(checksRules).ExcludeFromDescription().ShortCircuit();
        ((IEndpointConventionBuilder)group).Finally(builder =>
        {
            var next = builder.RequestDelegate!;
            builder.RequestDelegate = context => AnswerAsync(context, next);
        });
    }

    /// <remarks>
    /// The framework answers UNKNOWN to a message that it cannot read, which sounds like a failure of the server. <see cref="GrpcProblems"/> gives
    /// every other error its status.
    /// </remarks>
    private static async Task AnswerAsync(HttpContext context, RequestDelegate next)
    {
        await next(context).ConfigureAwait(false);
        if (!context.Response.HasStarted && string.Equals(context.Response.Headers[GrpcAnswer.StatusField], Unknown, StringComparison.Ordinal))
        {
            await ProblemJson.WriteAsync(context, new ApiProblem(400, "invalid-message", "The message cannot be read; use one of the type that the method expects."))
                .ConfigureAwait(false);
        }
    }
}
