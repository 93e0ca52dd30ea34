using Throttle.Core.Failures;
using Throttle.Core.Queues;

namespace Throttle.Server.Http;

/// <summary>Checks and errors that all calls about work queues share.</summary>
internal static class WorkCall
{
    /// <summary>The allowed ids, for messages.</summary>
    private const string AllowedId = "1 to 200 visible ASCII characters";

    /// <summary>Returns the id if it is valid, or throws.</summary>
    public static string CheckId(string? id) =>
        id is null ? throw Faulty("missing-field", $"id is missing; add an id for the work, such as ?id=job-1, with {AllowedId}.", null)
        : WorkLimits.FaultOfId(id) is { } fault ? throw Faulty("invalid-field", fault, ApiProblem.Shorten(id))
        : id;

    /// <summary>Makes a call, and turns the exceptions of unusable queues into problem responses.</summary>
    public static async ValueTask<T> CatchAsync<T>(Func<ValueTask<T>> call)
    {
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (WorkQueueException e)
        {
            throw ProblemOf(e) is { } problem ? new ApiProblemException(problem) : new FailureException(e.Error ?? Failure.Of(FailureReason.Internal));
        }
    }

    /// <summary>Throws unless an edit succeeded.</summary>
    /// <param name="edit">The result of the edit.</param>
    /// <param name="id">The work's id.</param>
    /// <param name="where">The place where the work was expected, for the message.</param>
    public static void Check(WorkEdit edit, string id, string where)
    {
        var problem = edit switch
        {
            WorkEdit.Done => null,
            WorkEdit.BeingDelivered => new ApiProblem(409, "being-delivered", $"Work '{ApiProblem.Shorten(id)}' is being delivered now."),
            WorkEdit.Full => new ApiProblem(429, "queue-full", $"The queue is full; work '{ApiProblem.Shorten(id)}' was not moved."),
            _ => new ApiProblem(404, "no-such-work", $"There is no work '{ApiProblem.Shorten(id)}' {where}."),
        };
        if (problem is not null)
        {
            (problem.Field, problem.Value) = ("id", ApiProblem.Shorten(id));
            throw new ApiProblemException(problem);
        }
    }

    private static ApiProblemException Faulty(string code, string detail, string? value) =>
        new(new ApiProblem(400, code, detail) { Field = "id", Value = value, Allowed = AllowedId });

    private static ApiProblem? ProblemOf(WorkQueueException e) => e.Fault switch
    {
        WorkQueueFault.NoRule => new(404, "no-such-rule", $"{e.Message[..^1]}; GET /v1/rules lists them.") { Field = "rule" },
        WorkQueueFault.NoQueue => new(409, "not-a-queue", e.Message) { Field = "rule" },
        WorkQueueFault.IsOff => new(409, "rule-off", e.Message) { Field = "rule" },
        WorkQueueFault.NoProcessor => new(409, "no-processor", e.Message) { Field = "rule" },
        _ => null,
    };
}
