using Throttle.Server.Hosting;

namespace Throttle.Silo;

/// <content>Options for the data folder.</content>
public sealed partial class MemberOptions
{
    /// <summary>Whether a server with a damaged or emptied database starts without data.</summary>
    [Option(
        "--discard-damaged-data", "true|false",
        "If the database of --data is damaged or emptied, keep it under another name and start without data. Otherwise the server does not start.")]
    public bool DiscardDamagedData { get; set; }
}
