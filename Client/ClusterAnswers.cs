using Microsoft.Extensions.Logging;
using Throttle.Client.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Idempotency;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>The cluster's answers to calls with an idempotency key.</summary>
internal sealed partial class ClusterAnswers(IGrainFactory grains, ILogger<ClusterAnswers> log) : IAnswerStore
{
    private readonly FailureLog _failures = new((failure, _, thrown) => LogFailed(log, thrown, failure.Id), TimeProvider.System);

    public async ValueTask<StoredAnswer?> BeginAsync(StoredAnswer call, bool isEdit)
    {
        try
        {
            return (await GrainFor(isEdit).BeginAsync(StoredAnswerWire.From(call)).ConfigureAwait(false))?.ToAnswer();
        }
        catch (Exception e)
        {
            throw FailureOf(e);
        }
    }

    public async ValueTask EndAsync(StoredAnswer call, bool isEdit)
    {
        try
        {
            await GrainFor(isEdit).EndAsync(StoredAnswerWire.From(call)).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            throw FailureOf(e);
        }
    }

    private IAnswerGrain GrainFor(bool isEdit) => grains.GetThrottleGrain<IAnswerGrain>(isEdit ? IAnswerGrain.Edits : IAnswerGrain.Others);

    private FailureException FailureOf(Exception e) =>
        new(Failure.TryParse(e.Message) ?? _failures.Tell(CallFailures.ReasonOf(CallFailures.Of(e)), "answers", e));

    [LoggerMessage(1, LogLevel.Warning, "The answers to calls with an idempotency key could not be reached (failure {Id})")]
    private static partial void LogFailed(ILogger log, Exception reason, string? id);
}
