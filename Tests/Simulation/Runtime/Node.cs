using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>A process: a silo, or a program beside the cluster.</summary>
internal abstract class Node
{
    /// <summary>The region that is the cluster. Each other region is a server that runs alone.</summary>
    public const string ClusterRegion = "cluster";

    // Cheap clocks are that wrong.
    private const int MostDriftPpm = 100;

    protected Node(Cluster cluster, string name)
    {
        (Cluster, Name) = (cluster, name);
        Clock = new(this)
        {
            OffsetTicks = cluster.ClockOffset + cluster.Timeline.Fate.Between($"{name}'s clock is ahead", -cluster.MostClockOffset, cluster.MostClockOffset),
            DriftPpm = cluster.MostClockOffset == 0 ? 0 : (int)cluster.Timeline.Fate.Between($"{name}'s clock is fast", -MostDriftPpm, MostDriftPpm),
        };
        Grains = new(this);
        Calls = new(this);
    }

    public Cluster Cluster { get; }

    public string Name { get; }

    /// <summary>The region of the process.</summary>
    public virtual string Region => ClusterRegion;

    /// <summary>Whether programs in the process can ask the cluster.</summary>
    public abstract bool IsReady { get; }

    /// <summary>Whether the process runs. After its end, nothing that it has begun has an effect.</summary>
    public bool IsAlive => EndedAt is null;

    /// <summary>The instant at which the process ended; null while it runs.</summary>
    public long? EndedAt { get; private set; }

    /// <summary>The instant until which the process stands still.</summary>
    public long PausedUntil { get; set; }

    public NodeClock Clock { get; }

    /// <summary>The references of grains that this process uses.</summary>
    public GrainReferences Grains { get; }

    /// <summary>The calls of this process that have no answer yet.</summary>
    public OpenCalls Calls { get; }

    public abstract IServiceProvider Services { get; }

    public IRules Rules => Get<IRules>();

    public IThrottle Throttle => Get<IThrottle>();

    protected Timeline Timeline => Cluster.Timeline;

    /// <summary>Returns a service of the process.</summary>
    public T Get<T>()
        where T : notnull => Services.GetRequiredService<T>();

    /// <summary>Ends the process at once.</summary>
    public void Crash() => EndedAt ??= Timeline.Now;

    /// <summary>Runs an action in this process after a delay, unless the process has ended by then.</summary>
    public void After(long delay, string what, Action action) => At(Timeline.Now + delay, $"{Name}: {what}", action);

    public override string ToString() => Name;

    private void At(long at, string what, Action action) => Timeline.Add(at, what, () =>
    {
        if (!IsAlive)
        {
            return;
        }

        if (PausedUntil > Timeline.Now)
        {
            At(PausedUntil, what, action);
            return;
        }

        action();
    });
}
