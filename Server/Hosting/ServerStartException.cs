namespace Throttle.Server.Hosting;

/// <summary>The server cannot start because of errors that the user can correct. Show the user only the faults, not the exception.</summary>
/// <param name="faults">One or more faults. Each is a sentence or two; a faulty file may take several lines.</param>
/// <param name="reason">The original exception; null for none.</param>
public sealed class ServerStartException(IReadOnlyList<string> faults, Exception? reason = null) : Exception(string.Join(Environment.NewLine, faults), reason)
{
    internal const string Stopped = "The server was stopped before it had started.";

    /// <summary>The faults.</summary>
    public IReadOnlyList<string> Faults { get; } = faults;
}
