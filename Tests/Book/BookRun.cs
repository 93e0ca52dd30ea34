using Microsoft.Extensions.Logging.Abstractions;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Server.Audit;

namespace Throttle.Testing.Book;

/// <summary>Runs steps on a host, and makes their calls as a careful application would.</summary>
internal sealed class BookRun(IBookHost host, AccountBook book) : IDisposable
{
    private const int MostAttempts = 20;

    // Time enough to withdraw unanswered requests, and to repeat failed writes.
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(20);

    private readonly Dictionary<IThrottle, (AdminBuckets Admin, AuditTrail Trail)> _routes = [];
    private int _caller;
    private int _ids;
    private bool _hasFailed;

    public IBookHost Host => host;

    public AccountBook Book => book;

    public IThrottle Throttle => host.ProcessOf(_caller).Throttle;

    public TimeProvider Clock => host.ProcessOf(_caller).Clock;

    /// <summary>The logic that the routes of all protocols share for credits, debits, refunds and resets.</summary>
    public AdminBuckets Admin
    {
        get
        {
            var (throttle, rules, clock) = host.ProcessOf(_caller);
            if (!_routes.TryGetValue(throttle, out var routes))
            {
                var trail = new AuditTrail(clock, NullLogger<AuditTrail>.Instance, null);
                _routes[throttle] = routes = (new(throttle, rules, trail, clock), trail);
            }

            return routes.Admin;
        }
    }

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
        await Steps.Transfer.ResolveNewAsync(this);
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

    /// <summary>Credits an account, or debits it if the amount is negative. The call names the plan if the rule has plans.</summary>
    /// <returns>Null if the caller gave up after a failure that must have had no effect.</returns>
    public Task<CreditResult?> TransferAsync(Account account, Customer customer, long amount, string id, bool givesUp = false)
    {
        var rule = book.Find(account.Rule)!;
        var plan = rule.Plans?.All.FirstOrDefault(own => own.Value == customer.Plan)?.Value ?? "default";
        var transfer = new Transfer(amount < 0, Math.Abs(amount), id, rule.Plans is null ? null : plan);
        return AdministerAsync(() => Admin.TransferAsync(EditNote.Program, rule.Id, account.Key, transfer), givesUp);
    }

    /// <summary>Makes a call with an id that reports a failure as an exception.</summary>
    /// <inheritdoc cref="TransferAsync" path="/returns"/>
    public async Task<T?> AdministerAsync<T>(Func<ValueTask<T?>> call, bool givesUp)
        where T : struct
    {
        return (await CallAsync(_ => CatchAsync(), each => each.Error, error => givesUp && (IsUndoneOnFailure || !error.IsOutcomeUnknown))).Result;

        async ValueTask<(T? Result, Failure? Error)> CatchAsync()
        {
            try
            {
                return (await call(), null);
            }
            catch (FailureException e)
            {
                return (null, e.Failure);
            }
        }
    }

    /// <summary>Gives permits back by attributes, as <c>/v1/return</c> does.</summary>
    public async ValueTask<Decision> RefundAsync(ThrottleRequest request, string? id, DateTimeOffset? at = null, string? paidBy = null) =>
        (await Admin.ReturnAsync(EditNote.Program, request with { Id = null }, at, id, paidBy)).State;

    public Task<Decision> AcquireAsync(ThrottleRequest request, bool givesUp) => CallAsync(throttle => throttle.AcquireAsync(request), ErrorOf, _ => givesUp);

    public async Task EditAsync(Rule[] rules)
    {
        await PutInForceAsync(rules);
        book.Edit(rules);
    }

    /// <summary>Edits the rules of the engine, and not those of the book.</summary>
    public Task PutInForceAsync(Rule[] rules) => host.EditAsync(current => current.ReplaceAsync([.. rules, Subscription.Rule]).AsTask());

    public void Dispose()
    {
        foreach (var (admin, trail) in _routes.Values)
        {
            admin.Dispose();
            trail.Dispose();
        }
    }

    public static Failure? ErrorOf(Decision decision) => decision.Error ?? decision.Rules.Select(rule => rule.Error).FirstOrDefault(error => error is not null);
}
