using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Queues;

/// <summary>Drives one queue as an engine does, with a receiver that takes its time, on a clock that jumps from event to event.</summary>
internal sealed class QueueBench
{
    public const long Start = 638_712_345_678_901_237;

    private readonly WorkAttempt _attempts = new([], TimeProvider.System, seed: 1);
    private readonly PriorityQueue<Action, long> _events = new();
    private int _made;

    public QueueBench(string drain, Delivery delivery, int? maxAgeSeconds = null, int capacity = 10_000)
    {
        var spec = new QueueSpec(capacity, Rate.Parse(drain), maxAgeSeconds * Ticks.PerSecond);
        Rule = new() { Id = "mail", Limit = spec, Deliver = delivery };
        Slots = new(spec, Start);
        Queue = new(spec);
    }

    public Rule Rule { get; set; }

    public string Key { get; set; } = "";

    public WorkQueue Queue { get; set; }

    public BucketWorkSlots Slots { get; }

    public long Now { get; private set; } = Start;

    public TimeSpan DeliveryTime { get; set; }

    public Func<WorkItem, WorkResult> Answer { get; set; } = _ => WorkResult.Done;

    /// <summary>Returns the ticks by which a timer is late.</summary>
    public Func<long> Lateness { get; set; } = () => 0;

    /// <summary>Returns the ticks for which a start waits for a connection.</summary>
    public Func<long> Preparation { get; set; } = () => 0;

    public List<(string Id, long At)> Starts { get; } = [];

    public int MostAtOnce { get; private set; }

    public WorkStatus Status => Queue.Inspect(Now);

    public WorkAnswer[] Enqueue(int count, int bytes = 0)
    {
        _attempts.Inform(Queue, Rule, Key);
        var payload = new byte[bytes];
        return [.. Enumerable.Range(0, count).Select(_ => Queue.Enqueue(new($"{_made++}", payload), Slots, Now))];
    }

    public void Run(double seconds) => Run(TimeSpan.FromSeconds(seconds));

    public void Run(TimeSpan time)
    {
        var end = Now + time.Ticks;
        _attempts.Inform(Queue, Rule, Key);
        for (var step = 0; step < 1_000_000; step++)
        {
            if (Queue.TryPrepare(Slots, Now))
            {
                _events.Enqueue(Begin, Now + Preparation());
            }

            var timerAt = Ticks.Add(Queue.WakeAt, Lateness());
            var eventAt = _events.TryPeek(out _, out var at) ? at : Ticks.Never;
            if (Math.Min(timerAt, eventAt) > end)
            {
                Now = end;
                return;
            }

            Now = Math.Min(timerAt, eventAt);
            if (eventAt == Now)
            {
                _events.Dequeue()();
            }
        }

        Assert.Fail("The queue does not come to rest.");
    }

    /// <summary>Returns the most starts in any time of this length.</summary>
    public int MostStartsIn(long ticks) =>
        Starts.Select((first, place) => Starts.Skip(place).TakeWhile(start => start.At < first.At + ticks).Count()).Max();

    private void Begin()
    {
        var item = Queue.Start(Now);
        Queue.EndPreparation(Now);
        if (item is not null)
        {
            Starts.Add((item.Id, Now));
            MostAtOnce = Math.Max(MostAtOnce, Status.Delivering);
            _events.Enqueue(() => End(item), Now + DeliveryTime.Ticks);
        }
    }

    private void End(WorkItem item)
    {
        var result = Answer(item);
        _attempts.Report(Queue, Rule, item, result, Now);
        Queue.FreePlace(result.Kind == WorkResultKind.Done ? DeliveryTime.Ticks : null);
    }
}
