namespace Throttle.Grains.Hosting;

/// <summary>The reason for a <see cref="DeploymentRound"/>. Each one includes the work of those before it.</summary>
internal enum DeploymentCause
{
    /// <summary>The cluster has a new version of its rules.</summary>
    Edit,

    /// <summary>A silo has joined or left, or a round was not complete.</summary>
    Members,

    /// <summary>This silo has started, or declares other rules now.</summary>
    Source,
}
