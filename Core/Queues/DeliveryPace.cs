using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>Measures how fast the deliveries of one key really go, for honest answers to new work.</summary>
internal sealed class DeliveryPace
{
    // If the first delivery after an idle spell is this many times faster than those before, they no longer count.
    private const int RecoveryFactor = 4;

    private readonly RecentTimes _deliveries = new(mostSamples: 16);

    // Under a rule with windows, only one start in many waits.
    private readonly RecentTimes _preparations = new(mostSamples: 256);
    private RuleTimes? _ofRule;
    private string _key = "";
    private bool _wasIdle;

    /// <summary>Why the other rule gives no permit and names no time; else null. The thread that prepares a start sets it.</summary>
    public string? Obstacle
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The last answer of that rule, or null. Any thread can set it.</summary>
    public GateReading? Reading
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    private long DeliveryTicks => _deliveries.Mean ?? _ofRule?.Guess(_key) ?? 0;

    private long PreparationTicks => _preparations.Mean ?? 0;

    /// <summary>Tells for which reason starts wait after their slot has come.</summary>
    public static string ExplainPreparation(Delivery delivery) => delivery.CountsAgainst is { } other
        ? $"Deliveries wait for rule '{other}', which deliver.counts-against names."
        : "Deliveries wait for a free connection (--webhook-max-per-target), for their processor or for storage.";

    /// <summary>Shares the measurements with the rule, whose times stand in until the queue has its own.</summary>
    public void Share(RuleTimes ofRule, string key)
    {
        _ofRule = ofRule;
        _key = key;
    }

    /// <summary>Counts a successful delivery. Failures say nothing about a receiver that works.</summary>
    public void AddDelivery(long ticks)
    {
        var hasRecovered = _wasIdle && ticks < DeliveryTicks / RecoveryFactor;
        _wasIdle = false;
        if (hasRecovered)
        {
            _deliveries.Clear();
            _ofRule?.Note(_key, ticks);
        }

        _deliveries.Add(ticks);
        if (_deliveries.Mean is { } mean)
        {
            _ofRule?.Note(_key, mean);
        }
    }

    /// <summary>Counts the time from the use of a slot to the start of its delivery.</summary>
    public void AddPreparation(long ticks) => _preparations.Add(ticks);

    /// <summary>Notes an idle spell, in which the other rule may have refilled, and the receiver may have recovered.</summary>
    public void NoteIdleSpell()
    {
        _wasIdle = true;
        _preparations.Clear();
        Obstacle = null;
    }

    /// <summary>Returns the ticks that a new item waits for the items in front, however fast the drain is.</summary>
    public long WaitBehind(int waiting, int delivering, int concurrency)
    {
        var preparation = PreparationTicks;
        var rounds = (waiting + delivering) / concurrency;
        var forPlaces = Ticks.Saturate((Int128)rounds * (DeliveryTicks + preparation));
        var forStarts = Ticks.Saturate((Int128)waiting * preparation);
        return Math.Max(forPlaces, forStarts);
    }

    /// <summary>Tells why the queue stays more than 5 % below its drain; null if it does not.</summary>
    public string? Explain(QueueSpec spec, Delivery delivery) =>
        PreparationTicks > Slowest(spec) && PreparationTicks > DeliveryTicks / delivery.Concurrency
            ? ExplainPreparation(delivery)
            : ExplainConcurrency(spec, delivery);

    /// <summary>Tells that the concurrency is too small for the drain; null if it is not.</summary>
    public string? ExplainConcurrency(QueueSpec spec, Delivery delivery)
    {
        var ticks = DeliveryTicks;
        if (ticks / delivery.Concurrency <= Slowest(spec))
        {
            return null;
        }

        var milliseconds = Math.Max(1, ticks / TimeSpan.TicksPerMillisecond);
        var needed = (ticks / spec.IntervalTicks) + 1;
        var remedy = needed <= Delivery.MaxConcurrency ? $"raise it to at least {needed}" : "lower the drain, or use more keys";
        return $"A delivery takes about {milliseconds} ms, so deliver.concurrency {delivery.Concurrency} does not reach the drain of "
            + $"{spec.Drain}; {remedy}.";
    }

    private static long Slowest(QueueSpec spec) => spec.IntervalTicks + (spec.IntervalTicks / 20);
}
