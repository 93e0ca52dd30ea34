using Microsoft.Extensions.Logging;
using Throttle.Client.Buckets;
using Throttle.Core.Failures;

namespace Throttle.Client;

/// <summary>Logs exceptions of Throttle's own calls that neither Orleans nor the called method explains. Safe for concurrent use.</summary>
internal sealed partial class CallRejections(ILogger<CallRejections> log)
{
    private readonly FailureLog _failures =
        new((failure, target, thrown) => LogRejected(log, thrown, target, failure.Id), TimeProvider.System);

    /// <summary>Looks at the exception of a method that throws none by itself.</summary>
    /// <returns>Null if the exception is an ordinary failure of a silo or a connection.</returns>
    public Failure? Note(string target, Exception thrown)
    {
        var isOfOrleans = thrown.GetType().IsSubclassOf(typeof(OrleansException));
        if (isOfOrleans || CallFailures.Of(thrown) != CallFailure.Thrown)
        {
            return null;
        }

        return _failures.Tell(FailureReason.CallsRejected, target, thrown);
    }

    [LoggerMessage(1, LogLevel.Error,
        "A call of Throttle to {Target} was rejected, so limits may not apply. Grain call filters must let a call pass if "
        + "context.IsThrottleCall() (failure {Id})")]
    private static partial void LogRejected(ILogger log, Exception reason, string target, string? id);
}
