using Throttle.Client;

namespace Throttle.Grains.Membership;

/// <summary>Keeps the <see cref="ClusterFormat"/> up to date from the time that the silo is a member of its cluster.</summary>
internal sealed class FormatWatch(ClusterFormat format, SiloContext silo) : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe<FormatWatch>(ServiceLifecycleStage.Active, _ =>
    {
        format.Follow(silo.Loops);
        return Task.CompletedTask;
    });
}
