using System.Runtime.CompilerServices;
using Orleans.Runtime.Diagnostics;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>Learns from Orleans' diagnostic events which grain or system target each timer of this process belongs to.</summary>
internal sealed class TimerOwners : IObserver<GrainTimerEvents.TimerEvent>
{
    private readonly ConditionalWeakTable<IGrainTimer, IGrainContext> _owners = [];

    private TimerOwners() => GrainTimerEvents.AllEvents.Subscribe(this);

    /// <summary>Knows the timers that were created after its first use.</summary>
    public static TimerOwners Shared { get; } = new();

    public IGrainContext? Find(IGrainTimer timer) => _owners.TryGetValue(timer, out var owner) ? owner : null;

    public void OnNext(GrainTimerEvents.TimerEvent value) => _owners.TryAdd(value.Timer, value.GrainContext);

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }
}
