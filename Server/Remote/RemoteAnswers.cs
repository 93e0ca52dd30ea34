using System.Globalization;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Remote.Messages;
using Throttle.Server.Hosting;
using Throttle.Server.Http;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <summary>Decides the requests of a stream, and writes decisions and errors as messages.</summary>
internal sealed class RemoteAnswers(IThrottle throttle, RemoteRequests requests, ExceptionProblems problems, WaitingRequests waiting)
{
    private static readonly DateTimeOffset NeverExpires = Ticks.ToInstant(Ticks.Never);

    /// <summary>Whether the server stops, and lets no request wait any more.</summary>
    public bool AreWaitsCut => waiting.AreCut;

    /// <summary>Writes a decision.</summary>
    /// <param name="decision">The decision.</param>
    /// <param name="withGrants">Whether the caller needs the grants.</param>
    /// <param name="id">The id of the call, or null.</param>
    /// <param name="isPeek">Whether the call could change nothing.</param>
    public static Wire.Decision Write(Decision decision, bool withGrants, string? id, bool isPeek = false)
    {
        var message = new Wire.Decision
        {
            Allowed = decision.IsAllowed,
            Delay = MessageTime.Write(decision.Delay),
            At = MessageTime.Write(decision.At),
            Lease = decision.Lease ?? "",
            Hold = decision.Hold ?? "",
            Calls = { withGrants ? decision.Calls : [] },
            Repeated = decision.IsRepeated,
            RetryHint = MessageTime.Write(decision.RetryHint),
            PaidBy = decision.PaidBy ?? "",
            Reason = decision.Reason ?? "",
            ExpiresAt = decision.IsAllowed && decision.ExpiresAt is var expiresAt && expiresAt < NeverExpires ? MessageTime.Write(expiresAt) : null,
        };
        foreach (var answer in decision.Rules)
        {
            var written = RuleMessages.Write(answer, withGrants);
            if (decision.Rule is { } decisive && ReferenceEquals(answer.Rule, decisive))
            {
                message.Rule = written;
            }

            if (answer.Error is { } error && !isPeek)
            {
                (message.OutcomeUnknown, message.Id) = (message.OutcomeUnknown || error.IsOutcomeUnknown, id ?? "");
            }

            message.Rules.Add(written);
        }

        if (message.Rules.Count == 1 && message.Rule is not null)
        {
            message.Rules.Clear();
        }

        return message;
    }

    /// <summary>Decides the requests of one message. It never throws: every error is part of the answer.</summary>
    /// <param name="context">The stream.</param>
    /// <param name="message">The requests.</param>
    /// <param name="unconfirmed">Receives the decisions; null if the client cannot abandon them.</param>
    /// <param name="cancellationToken">Cancels the requests.</param>
    public async ValueTask<Wire.AcquireEachResponse> DecideAsync(
        HttpContext context, Wire.AcquireEachRequest message, UnconfirmedAnswer? unconfirmed, CancellationToken cancellationToken)
    {
        var answer = new Wire.AcquireEachResponse { Number = message.Number };
        try
        {
            var asked = requests.Read(context, message.Requests);
            var decisions = asked is [var only] ? [await DecideAsync(only, message, cancellationToken).ConfigureAwait(false)]
                : await waiting.ReserveEachAsync(asked, cancellationToken).ConfigureAwait(false);
            if (unconfirmed?.TryKeep(decisions) == false)
            {
                await TakeBackAsync(decisions).ConfigureAwait(false);
                answer.Errors.Add(Cancellation());
                return answer;
            }

            for (var i = 0; i < decisions.Count; i++)
            {
                answer.Decisions.Add(Write(decisions[i], message.Requests[i].WithGrants, asked[i].Id?.Text, message.Peek));
            }
        }
        catch (InvalidRequestsException e)
        {
            answer.Errors.Add(e.Faults.Select(fault => ErrorOf(fault.Error, fault.Index)));
        }
        catch (ArgumentException e) when (e is not ArgumentNullException)
        {
            answer.Errors.Add(ErrorOf(e, 0));
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            answer.Errors.Add(Cancellation());
        }
        catch (Exception e)
        {
            // One failure must not end the stream of all other callers.
            answer.Errors.Add(ErrorOf(problems.ProblemOf(context.Request, e)));
        }

        return answer;
    }

    /// <summary>Returns the permits of decisions that the client never gets. It never throws; the engine logs failures.</summary>
    public async Task TakeBackAsync(IReadOnlyList<Decision> decisions)
    {
        var returning = decisions.Reverse().Select(ReturnAsync);
        await Task.WhenAll(returning).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task ReturnAsync(Decision decision) =>
            await throttle.ReturnAsync(decision.AsUnseen(), CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Returns the permits of decisions whose caller has missed its instant. It never throws.</summary>
    /// <returns>Whether the engine has accepted the returns. It repeats those that fail.</returns>
    public async Task<bool> TakeBackOverdueAsync(IReadOnlyList<Decision> decisions)
    {
        var returning = Task.WhenAll(decisions.Reverse().Select(ReturnAsync));
        await ((Task)returning).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!returning.IsCompletedSuccessfully)
        {
            return false;
        }

        var returned = await returning.ConfigureAwait(false);
        return !returned.Contains(false);

        async Task<bool> ReturnAsync(Decision decision) =>
            await throttle.ReturnAsync(decision.AsOverdue(), CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Writes a problem.</summary>
    public static Wire.Error ErrorOf(ApiProblem problem) => new()
    {
        Code = int.Parse(GrpcAnswer.FieldsOf(problem).First(field => string.Equals(field.Name, GrpcAnswer.StatusField, StringComparison.Ordinal)).Value, CultureInfo.InvariantCulture),
        Message = problem.Detail ?? "",
    };

    private ValueTask<Decision> DecideAsync(ThrottleRequest request, Wire.AcquireEachRequest message, CancellationToken cancellationToken) =>
        message.Peek ? throttle.PeekAsync(request, cancellationToken)
        : message.WhenDue ? waiting.AcquireAsync(request, cancellationToken)
        : waiting.ReserveAsync(request, cancellationToken);

    private static Wire.Error Cancellation() => new() { Code = (int)StatusCode.Cancelled, Message = "The request was cancelled." };

    private static Wire.Error ErrorOf(ArgumentException e, int index)
    {
        var error = ErrorOf(ApiProblem.Misuse(e));
        (error.Index, error.Parameter, error.UnknownRule) = (index, e.ParamName ?? "", (e as UnknownRuleException)?.RuleId ?? "");
        return error;
    }
}
