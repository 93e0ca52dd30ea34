using Microsoft.Extensions.DependencyInjection;
using Throttle.Grains;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>
/// Real time for the messages of a silo or client, with longer time-outs. The product waits only 1 to 10 seconds for another silo, for storage
/// or for a shadow rule, and then answers without them. A busy machine can take that long. Pauses and intervals keep their length.
/// </summary>
/// <param name="time">Creates the timers.</param>
internal sealed class PatientClock(TimeProvider time) : TimeProvider
{
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(10);

    // A grain must still answer before Orleans gives its call up, which happens after 30 seconds.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    public static void AddTo(IServiceCollection services) => services
        .AddKeyedSingleton<TimeProvider>(TimeProviderNames.Messaging, new PatientClock(System))
        .Configure<BucketGrainOptions>(options => options.StorageTimeout = Patience);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        time.CreateTimer(callback, state, IsTimeout(state) && dueTime >= Shortest && dueTime <= Longest ? Patience : dueTime, period);

    /// <summary>Whether a timer belongs to <c>Task.WaitAsync</c>. <see cref="PatientClockTests"/> fails if .NET renames the type.</summary>
    private static bool IsTimeout(object? state) => state is Task && state.GetType().Name.StartsWith("CancellationPromise", StringComparison.Ordinal);
}
