namespace Throttle.Cli;

/// <summary>A mistake that the user can correct. Only the message is shown.</summary>
internal sealed class CliException(string message) : Exception(message)
{
    /// <summary>Whether the server may have carried out the request, and its answer was lost.</summary>
    public bool IsOutcomeUnknown { get; init; }
}
