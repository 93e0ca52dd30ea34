using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Testing.Book.Steps;

namespace Throttle.Testing.Book;

/// <summary>Runs steps on a host, and makes their calls as a careful application would.</summary>
internal sealed class BookRun(IBookHost host, AccountBook book)
{
    private const int MostAttempts = 20;

    // Time enough to withdraw unanswered requests, and to repeat failed writes.
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(20);

    private int _caller;
    private int _ids;
    private bool _hasFailed;

    public IBookHost Host => host;

    public AccountBook Book => book;

    public IThrottle Throttle => host.ThrottleOf(_caller);

    /// <summary>The fault during the present step.</summary>
    public Trouble Trouble { get; private set; }

    /// <summary>Whether only writes can fail in the present step, so that a failed call is undone.</summary>
    public bool IsUndoneOnFailure => Trouble < Trouble.StorageFails;

    public string NewId() => $"id-{++_ids}";

    /// <returns>Whether the step applied.</returns>
    public async Task<bool> DoAsync(BookStep step)
    {
        book.MoveTo(host.Now);
        while (book.Deadlines.Any(deadline => (deadline - book.Now).Duration() < AccountBook.LongestStep))
        {
            await host.PassAsync(2 * AccountBook.LongestStep);
            book.MoveTo(host.Now);
        }

        Trouble = Trouble.None;
        await Transfer.ResolveNewAsync(this);
        Trouble = step.Trouble != Trouble.None && host.Begin(step.Trouble) ? step.Trouble : Trouble.None;
        (_caller, _hasFailed) = (Trouble == Trouble.Crash ? 0 : step.Caller, !IsUndoneOnFailure);
        if (Trouble == Trouble.Crash)
        {
            book.Crash();
        }

        var isDone = await step.RunAsync(this);
        await RecoverAsync();
        if (Trouble == Trouble.Crash)
        {
            book.Crash();
        }

        return isDone;
    }

    /// <summary>Notes that the engine may have work left from this step's fault.</summary>
    public void NoteFailure() => _hasFailed |= Trouble != Trouble.None;

    /// <summary>Ends the fault. Time passes only after a failure: an acknowledged change must survive a crash in the next instant.</summary>
    private async Task RecoverAsync()
    {
        await host.MendAsync();
        if (_hasFailed)
        {
            _hasFailed = false;
            await host.PassAsync(Recovery);
        }
    }

    /// <summary>Makes a call. After a failure it gives up if it may, and otherwise repeats the call, at first at once and during the fault.</summary>
    public async Task<T> CallAsync<T>(Func<IThrottle, ValueTask<T>> call, Func<T, Failure?> errorOf, Func<Failure, bool>? givesUp = null)
    {
        for (var attempt = 1; ; attempt++)
        {
            var answer = await call(Throttle);
            if (errorOf(answer) is not { } error)
            {
                return answer;
            }

            if (Trouble == Trouble.None || attempt == MostAttempts)
            {
                throw new BookException($"the call fails without a fault: {error.Reason}");
            }

            NoteFailure();
            if (attempt == 1 && givesUp?.Invoke(error) == true)
            {
                return answer;
            }

            await (attempt == 1 ? Task.CompletedTask : attempt == 2 ? host.MendAsync() : host.PassAsync(Failure.RetryAfter));
        }
    }

    /// <summary>Runs an operation with an id.</summary>
    /// <returns>Null if the caller gave up after a failure that must have had no effect.</returns>
    public async Task<T?> RunAsync<T>(Account account, IBucketOp<T> op, bool givesUp = false)
        where T : struct
    {
        var answer = await CallAsync(
            throttle => throttle.RunAsync(account.Rule, account.Key, op), each => each?.Error, error => givesUp && (IsUndoneOnFailure || !error.IsOutcomeUnknown));
        return answer!.Value.IsAnswered ? answer.Value.Value : null;
    }

    public Task<Decision> AcquireAsync(ThrottleRequest request, bool givesUp) => CallAsync(throttle => throttle.AcquireAsync(request), ErrorOf, _ => givesUp);

    public async Task EditAsync(Rule[] rules)
    {
        await host.EditAsync(current => current.ReplaceAsync(rules).AsTask());
        book.Edit(rules);
    }

    public static Failure? ErrorOf(Decision decision) => decision.Error ?? decision.Rules.Select(rule => rule.Error).FirstOrDefault(error => error is not null);
}
