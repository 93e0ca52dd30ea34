using System.ComponentModel;
using Throttle.Server.Regions;

namespace Throttle.Api.Replication;

/// <summary>The form of <see cref="RegionOptions"/> before version 0.1.0.</summary>
[Obsolete("Use RegionOptions."), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReplicationOptions
{
    public required string Region { get => Options.Name!; init => Options.Name = value; }

    public required IReadOnlyList<string> Peers { get => Options.Peers; init => Options.Peers = value; }

    public required string Token { get => Options.Token!; init => Options.Token = value; }

    public TimeSpan Interval { get => Options.Interval; init => Options.Interval = value; }

    public TimeSpan CheckInterval { get => Options.CheckInterval; init => Options.CheckInterval = value; }

    internal RegionOptions Options { get; } = new();
}
