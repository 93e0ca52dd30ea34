using Throttle.Core;

namespace Throttle.Server.Redis;

/// <summary>
/// The pipelined <c>THROTTLE.ACQUIRE</c> commands of one connection. While answers need messages, the commands of one read are asked as a batch.
/// </summary>
internal sealed class PendingRequests(RedisSession session)
{
    private List<ThrottleRequest>? _requests;
    private bool _isCollecting;

    public int Count => _requests?.Count ?? 0;

    /// <summary>Answers a request that neither waits nor has an id: at once, or with <see cref="DrainAsync"/>.</summary>
    public ValueTask AskAsync(in ThrottleRequest request)
    {
        if (!_isCollecting)
        {
            return Watch(AnswerAsync(request));
        }

        (_requests ??= []).Add(request);
        return Count < Http.ApiLimits.MaxBatch ? default : DrainAsync();
    }

    /// <summary>Asks for the collected requests, and writes the answers.</summary>
    public ValueTask DrainAsync()
    {
        (var requests, _requests) = (_requests, null);
        return requests is null ? default : Watch(requests is [var only] ? AnswerAsync(only) : AnswerAsync(requests));
    }

    private ValueTask Watch(ValueTask answering)
    {
        _isCollecting = !answering.IsCompleted;
        return answering;
    }

    private async ValueTask AnswerAsync(ThrottleRequest request)
    {
        try
        {
            RuleCommands.Write(session, request, await session.Front.Throttle.AcquireAsync(request, CancellationToken.None).ConfigureAwait(false));
        }
        catch (Exception e) when (session.ReplyTo(e) is { } reply)
        {
            session.Writer.Error(reply);
        }
    }

    private async ValueTask AnswerAsync(List<ThrottleRequest> requests)
    {
        var asking = session.Front.Throttle.ReserveEachAsync(requests, CancellationToken.None).AsTask();
        await ((Task)asking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var decisions = asking.IsCompletedSuccessfully ? await asking.ConfigureAwait(false) : null;
        for (var i = 0; i < requests.Count; i++)
        {
            if (decisions is null)
            {
                // A failed batch has taken nothing, and only the invalid requests must get an error.
                await AnswerAsync(requests[i]).ConfigureAwait(false);
            }
            else
            {
                RuleCommands.Write(session, requests[i], decisions[i]);
            }
        }
    }
}
