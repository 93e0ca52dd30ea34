namespace Throttle.Tests.Simulation.Stories;

/// <summary>The answers that <see cref="ExpectAnswers"/> demands.</summary>
internal enum Expected
{
    /// <summary>Balances, queues and buckets in memory answer.</summary>
    AllBuckets,

    /// <summary>Buckets in memory answer.</summary>
    MemoryBuckets,

    /// <summary>The silos answer at once, if only by <c>on-error</c>.</summary>
    QuickAnswers,
}
