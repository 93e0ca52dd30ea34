namespace Throttle.Core.Idempotency;

/// <summary>Keeps answers for all servers of a cluster. <see cref="AnswerTable"/> describes the methods.</summary>
internal interface IAnswerStore
{
    /// <exception cref="Failures.FailureException">The cluster did not answer.</exception>
    ValueTask<StoredAnswer?> BeginAsync(StoredAnswer call, bool isEdit);

    /// <exception cref="Failures.FailureException">The cluster did not answer.</exception>
    ValueTask EndAsync(StoredAnswer call, bool isEdit);
}
