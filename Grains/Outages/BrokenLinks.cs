using Throttle.Grains.Membership;

namespace Throttle.Grains.Outages;

/// <summary>The hosts that one silo cannot reach although a third one can. Orleans declares neither end of such a link dead.</summary>
/// <param name="self">This silo.</param>
/// <param name="unreachable">The hosts that it cannot reach.</param>
/// <param name="witnesses">The latest reports of the hosts that it can reach.</param>
internal sealed class BrokenLinks(SiloAddress self, SiloAddress[] unreachable, SiloDetailsWire[] witnesses)
{
    /// <summary>The other ends of the links.</summary>
    public SiloAddress[] Ends { get; } =
        Array.FindAll(unreachable, host => Array.Exists(witnesses, witness => witness.Reached?.Contains(host) == true));

    /// <summary>Whether this silo has more broken links than each other end. Among equals, it must be the younger one.</summary>
    public bool IsWorstEnd => Array.TrueForAll(Ends, host => (Ends.Length, self).CompareTo((CountLinksOf(host), host)) > 0);

    private int CountLinksOf(SiloAddress host) => 1 + witnesses.Count(witness => witness.Unreachable?.Contains(host) == true);
}
