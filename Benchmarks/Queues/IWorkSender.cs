namespace Throttle.Benchmarks.Queues;

/// <summary>A product that stores work and posts it to a receiver.</summary>
internal interface IWorkSender
{
    /// <summary>The number of callers that enqueue at the same time, each one item after the other.</summary>
    const int Callers = 64;

    const int PayloadBytes = 100;

    /// <summary>Its name in the tables.</summary>
    string Name { get; }

    /// <summary>Stops the deliveries.</summary>
    Task PauseAsync();

    /// <summary>Adds new items, evenly over some keys. Each is on disk before it is acknowledged.</summary>
    Task EnqueueAsync(int items, int keys);

    /// <summary>Starts the deliveries.</summary>
    /// <param name="perSecond">The limit of the only key; null to deliver the work of many keys as fast as possible.</param>
    Task ResumeAsync(int? perSecond);
}
