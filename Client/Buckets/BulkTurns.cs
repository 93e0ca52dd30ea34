using Throttle.Core.Failures;
using Throttle.Core.Rules;

namespace Throttle.Client.Buckets;

/// <summary>
/// Lets large batches of cold keys take turns, before their time-outs begin. Such keys need activations and reads. If all were sent at once, as after a
/// restart, most would be late, and so would the single requests among them. Safe for concurrent use.
/// </summary>
/// <remarks>
/// A new process is tens of times slower until its code is compiled. So it has a slow start: smaller batches take turns, too,
/// within a window that grows with each answer.
/// </remarks>
/// <param name="send">Answers a batch.</param>
/// <param name="time">Measures the waits.</param>
/// <param name="mostUnderWay">A batch waits while this many cold buckets are under way, and a larger one goes in parts.</param>
/// <param name="mostWaiting">Beyond this many waiting buckets, the oldest batch is sent, and load shedding decides.</param>
internal sealed class BulkTurns(Func<List<RemoteCall>, Task> send, TimeProvider time, int mostUnderWay, int mostWaiting = 250_000)
{
    /// <summary>A batch with no more cold buckets than this does not wait after the slow start.</summary>
    public const int Few = 32;

    /// <summary>The same during the slow start.</summary>
    public const int FewAtStart = 7;

    /// <summary>The cold buckets that may be under way before the first answer.</summary>
    public const int FirstWindow = 64;

    /// <summary>The slow start ends after this many buckets have had their turns.</summary>
    public const int BucketsOfStart = 10_000;

    /// <summary>After this time, a batch goes with the end of any other, so that a slow store delays nobody for minutes.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(30);

    private const int AnswersToWiden = 4;

    private readonly Lock _gate = new();
    private readonly Queue<(TaskCompletionSource Turn, int Buckets, long Since)> _line = [];
    private int _underWay;
    private int _waiting;
    private volatile int _answered;

    private bool IsStarting => _answered < BucketsOfStart;

    private int Window => IsStarting ? Math.Min(mostUnderWay, FirstWindow + (_answered / AnswersToWiden)) : mostUnderWay;

    /// <summary>Sends the first calls to some buckets when it is their turn. Those of a single request go at once.</summary>
    public Task SendAsync(List<RemoteCall> firsts, bool isSingle = false)
    {
        var few = IsStarting ? FewAtStart : Few;
        var cold = !isSingle && firsts.Count > few ? firsts.Count(IsCold) : 0;
        return cold > few ? SendInPartsAsync(firsts) : send(firsts);
    }

    // Nobody waits for a shadow rule, so its batches would fill the line. Permits that go back may be missing elsewhere.
    private static bool IsCold(RemoteCall ask) =>
        ask is { Bucket.IsCold: true, Return: null } && (ask.Inline is not null || ask.Call.Rule.Mode == RuleMode.Enforce);

    private static bool IsOutage(List<RemoteCall> sent) =>
        sent.Exists(static ask => ask.Answer?.Error is { Reason: FailureReason.NoAnswer or FailureReason.OwnerUnreachable });

    /// <summary>The calls of a part share one time-out. After an outage the rest is one part, which waits for only one more.</summary>
    private async Task SendInPartsAsync(List<RemoteCall> firsts)
    {
        var isOutage = false;
        for (var start = 0; start < firsts.Count;)
        {
            var most = isOutage ? int.MaxValue : Window;
            var (end, cold) = (start, 0);
            while (end < firsts.Count && cold < most)
            {
                cold += IsCold(firsts[end]) ? 1 : 0;
                end++;
            }

            var part = firsts.GetRange(start, end - start);
            await SendInTurnAsync(part, cold).ConfigureAwait(false);
            isOutage = IsOutage(part);
            start = end;
        }
    }

    private async Task SendInTurnAsync(List<RemoteCall> firsts, int cold)
    {
        await BeginAsync(cold).ConfigureAwait(false);
        try
        {
            await send(firsts).ConfigureAwait(false);
        }
        finally
        {
            End(cold, IsOutage(firsts));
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
            _answered = isOutage ? BucketsOfStart : Math.Min(BucketsOfStart, _answered + buckets);
            LetGo(all: isOutage);
        }
    }

    private bool MayGo(long since) => _underWay < Window || _waiting > mostWaiting || time.GetElapsedTime(since) >= LongestWait;

    private void LetGo(bool all)
    {
        while (_line.TryPeek(out var next) && (all || MayGo(next.Since)))
        {
            _line.Dequeue();
            (_underWay, _waiting) = (_underWay + next.Buckets, _waiting - next.Buckets);
            next.Turn.SetResult();
        }
    }
}
