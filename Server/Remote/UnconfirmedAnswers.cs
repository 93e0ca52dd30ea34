using Throttle.Core;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <summary>Keeps the answers of a stream until its client can no longer abandon them. Only the reader of the stream may call it.</summary>
/// <param name="maxRequests">Beyond this many requests, the oldest answers are final.</param>
internal sealed class UnconfirmedAnswers(int maxRequests)
{
    private readonly Queue<UnconfirmedAnswer> _inOrder = new();
    private readonly Dictionary<ulong, UnconfirmedAnswer> _byNumber = [];
    private int _requests;

    /// <returns>The place for the decisions; null if the message cannot be abandoned.</returns>
    public UnconfirmedAnswer? Add(Wire.AcquireEachRequest message)
    {
        while (_inOrder.TryPeek(out var oldest) && (oldest.Number < message.OldestOpen || _requests > maxRequests))
        {
            _inOrder.Dequeue();
            _byNumber.Remove(oldest.Number);
            _requests -= oldest.Requests;
        }

        if (message.OldestOpen == 0 || message.Peek || message.Requests.Count == 0)
        {
            return null;
        }

        var answer = new UnconfirmedAnswer(message.Number, message.Requests.Count);
        _inOrder.Enqueue(answer);
        _byNumber[answer.Number] = answer;
        _requests += answer.Requests;
        return answer;
    }

    /// <inheritdoc cref="UnconfirmedAnswer.Abandon"/>
    public IReadOnlyList<Decision>? Abandon(ulong number) => _byNumber.Remove(number, out var answer) ? answer.Abandon() : null;
}
