namespace Throttle.Remote.Messages;

/// <summary>The metadata by which a .NET client describes itself to the server.</summary>
internal static class ClientHeaders
{
    /// <summary>Present if the client uses the hold in the server's answer. The client of version 0.1.0 computes it from the request id.</summary>
    public const string ReadsHolds = "throttle-reads-holds";

    /// <summary>Asks for the rules that fail closed. The value is the tag of those that the client knows.</summary>
    public const string FailClosed = "throttle-fail-closed";
}
