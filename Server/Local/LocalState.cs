using Throttle.Server.Hosting;

namespace Throttle.Server.Local;

/// <summary>The state of a server without storage, which keeps its overrides beside the rule file.</summary>
internal sealed class LocalState : INodeState
{
    public string? NotReady => null;

    public string? Warning => AreOverridesUnsaved ? "The overrides cannot be saved beside the rule file, so a restart loses them; start the server with --data." : null;

    public bool AreOverridesUnsaved { get; set; }
}
