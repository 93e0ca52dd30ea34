using Throttle.Core.Time;

namespace Throttle.Grains.Buckets;

/// <summary>Keeps an activation in memory for as long as its state would be lost without it.</summary>
internal struct KeepAlive
{
    /// <summary>The time for an activation that Orleans may collect.</summary>
    public const long None = -1;

    /// <summary>The longest time for which one update keeps an activation, in ticks.</summary>
    public const long Longest = 1000 * Ticks.PerDay;

    /// <summary>The time for a bucket whose record outlasts the activation.</summary>
    public const long OfStored = 60 * Ticks.PerSecond;

    /// <summary>The time for such a bucket if it is spent, or never refills by time.</summary>
    public const long OfStoredAndSpent = 3600 * Ticks.PerSecond;

    // The activation is kept for longer than necessary, so that a busy bucket rarely has to tell Orleans.
    private const long Slack = 30 * Ticks.PerSecond;

    /// <summary>The activation stays in memory until this instant, and for the slack after it; 0 if nothing keeps it.</summary>
    public long Until { get; private set; }

    /// <summary>Keeps the activation for at least these ticks, and not much longer.</summary>
    public void Update(IActivation activation, long now, long ticks)
    {
        ticks = Math.Min(ticks, Longest);

        // Orleans looks at a kept activation only at the time that it was told, unless that is cancelled first.
        if (Until - now > (ticks < 0 ? Slack : ticks + OfStoredAndSpent))
        {
            Until = 0;
            activation.KeepFor(TimeSpan.Zero);
        }

        if (ticks >= 0 && Ticks.Add(now, ticks) > Until)
        {
            Until = Ticks.Add(now, ticks + Slack);
            activation.KeepFor(Ticks.ToTimeSpan(ticks + (2 * Slack)));
        }
    }
}
