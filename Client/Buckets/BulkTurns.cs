using Throttle.Core.Failures;
using Throttle.Core.Rules;

namespace Throttle.Client.Buckets;

/// <summary>
/// Lets large batches of cold keys take turns, before their time-outs begin. Such keys need activations and reads. If all were sent at once, as after a
/// restart, most would be late, and so would the single requests among them. Safe for concurrent use.
/// </summary>
/// <param name="send">Answers a batch.</param>
/// <param name="time">Measures the waits.</param>
/// <param name="mostUnderWay">A batch waits while this many cold buckets of other batches are under way.</param>
/// <param name="mostWaiting">Beyond this many waiting buckets, the oldest batch is sent, and load shedding decides.</param>
internal sealed class BulkTurns(Func<List<RemoteCall>, Task> send, TimeProvider time, int mostUnderWay, int mostWaiting = 250_000)
{
    /// <summary>A batch with no more cold buckets than this never waits.</summary>
    public const int Few = 32;

    /// <summary>After this time, a batch goes with the end of any other, so that a slow store delays nobody for minutes.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Queue<(TaskCompletionSource Turn, int Buckets, long Since)> _line = [];
    private int _underWay;
    private int _waiting;

    /// <summary>Sends the first calls to some buckets when it is their turn.</summary>
    public Task SendAsync(List<RemoteCall> firsts) =>
        firsts.Count > Few && firsts.Count(IsCold) is > Few and var cold ? SendInTurnAsync(firsts, cold) : send(firsts);

    // Nobody waits for a shadow rule, so its batches would fill the line. Permits that go back may be missing elsewhere.
    private static bool IsCold(RemoteCall ask) =>
        ask is { Bucket.IsCold: true, Return: null } && (ask.Inline is not null || ask.Call.Rule.Mode == RuleMode.Enforce);

    private async Task SendInTurnAsync(List<RemoteCall> firsts, int cold)
    {
        await BeginAsync(cold).ConfigureAwait(false);
        try
        {
            await send(firsts).ConfigureAwait(false);
        }
        finally
        {
            End(cold, isOutage: firsts.Exists(static ask => ask.Answer?.Error is { Reason: FailureReason.NoAnswer or FailureReason.OwnerUnreachable }));
        }
    }

    private Task BeginAsync(int buckets)
    {
        lock (_gate)
        {
            var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _line.Enqueue((turn, buckets, time.GetTimestamp()));
            _waiting += buckets;
            LetGo(all: false);
            return turn.Task;
        }
    }

    /// <summary>During an outage, all batches go. Otherwise each would wait for the time-outs of all before it.</summary>
    private void End(int buckets, bool isOutage)
    {
        lock (_gate)
        {
            _underWay -= buckets;
            LetGo(all: isOutage);
        }
    }

    private void LetGo(bool all)
    {
        while (_line.TryPeek(out var next) && (all || _underWay < mostUnderWay || _waiting > mostWaiting || time.GetElapsedTime(next.Since) >= LongestWait))
        {
            _line.Dequeue();
            (_underWay, _waiting) = (_underWay + next.Buckets, _waiting - next.Buckets);
            next.Turn.SetResult();
        }
    }
}
