using Throttle.Core;

namespace Throttle.Server.Http;

/// <summary>Turns exceptions that <see cref="IThrottle"/> throws for misuse into problem responses. Other exceptions pass.</summary>
internal static class Misuse
{
    private const string Key = "key";

    public static async ValueTask<T> CatchAsync<T>(
        Func<ThrottleRequest, CancellationToken, ValueTask<T>> ask,
        ThrottleRequest request,
        string path,
        CancellationToken cancellationToken)
    {
        try
        {
            return await ask(request, cancellationToken).ConfigureAwait(false);
        }
        catch (ArgumentException e) when (e is not ArgumentNullException)
        {
            throw new ApiProblemException(ProblemOf(e, path));
        }
    }

    /// <summary>Awaits a call in which only one field can be wrong.</summary>
    public static async ValueTask<T> CatchAsync<T>(ValueTask<T> call, string field)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (ArgumentException e) when (e is not ArgumentNullException)
        {
            var problem = ApiProblem.Misuse(e);
            problem.Field = e.ParamName == Key ? Key : field;
            throw new ApiProblemException(problem);
        }
    }

    /// <summary>Returns the problem response for a misuse.</summary>
    /// <param name="e">The exception of the throttle.</param>
    /// <param name="path">The path of the request in the body: empty, or an item of a batch such as <c>[3].</c></param>
    public static ApiProblem ProblemOf(ArgumentException e, string path)
    {
        var problem = ApiProblem.Misuse(e, path.Length == 0 ? "" : path[..^1] + ": ");
        problem.Field = path + (problem.Field ?? e.ParamName switch
        {
            nameof(RequestId.Lifetime) => "ttl",
            nameof(RequestId.Text) => "id",
            Key => Key,
            _ => "attributes",
        });
        return problem;
    }
}
