namespace Throttle.Grains;

/// <summary>A service whose warning the server shows in <c>/health/ready</c>.</summary>
internal interface IHealthWarning
{
    /// <summary>Whole sentences without keys of clients; null while all is well.</summary>
    string? Warning { get; }
}
