using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The state of a prepaid bucket: its balance, and the ids of its latest credits.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public record struct CreditsState
{
    /// <summary>The permits left; negative for a debt.</summary>
    internal long Balance { get; set; }

    /// <summary>No more than this would be left if everything that was taken came back. Refunds can pass the maximum only up to this number.</summary>
    internal long Funded { get; set; }

    /// <summary>The latest instant that the bucket has seen, in ticks.</summary>
    internal long Last { get; set; }

    /// <summary>The hashes of the latest transfer ids, the oldest first; null when there are none. Never changed in place.</summary>
    internal Guid[]? Ids { get; set; }
}
