namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>One kind of traffic, with its own record of what the cluster has acknowledged.</summary>
internal interface ILoad
{
    /// <summary>The steps that it takes to use every route. Each mix of versions lasts at least so long.</summary>
    int StepsPerStage { get; }

    TimeSpan Pause { get; }

    /// <summary>Whether the state outlasts a crash.</summary>
    bool IsStored => true;

    Task StepAsync(int step, Counts counts);

    /// <summary>Compares the cluster with the record, while no step runs. It can be repeated.</summary>
    Task CheckAsync(Counts counts, Disruptions disruptions);
}
