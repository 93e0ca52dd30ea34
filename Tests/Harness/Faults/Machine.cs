using System.Net;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Tests.Harness.Faults;

/// <summary>A machine of a private network.</summary>
/// <param name="name">The name of its network namespace.</param>
/// <param name="address">Its address.</param>
internal sealed class Machine(string name, IPAddress address)
{
    /// <summary>The machine's address.</summary>
    public IPAddress Address => address;

    /// <summary>Returns the command that runs a program on this machine.</summary>
    public string[] Run(params string[] command) => [InstalledPrograms.Find("ip")!, "netns", "exec", name, .. command];

    /// <summary>
    /// Drops all packets between this machine and others, in both directions. Neither side is told, so connections stay open, as after a loss of power.
    /// </summary>
    /// <param name="others">The addresses to cut off; none means all.</param>
    public Task CutAsync(params IPAddress[] others)
    {
        var (from, to) = others.Length == 0
            ? ("iifname eth0 ", "oifname eth0 ")
            : ($"ip saddr {{ {string.Join(", ", others.AsEnumerable())} }} ", $"ip daddr {{ {string.Join(", ", others.AsEnumerable())} }} ");
        return NftAsync($$"""
            table inet cut {
              chain received { type filter hook input priority 0; {{from}}drop; }
              chain sent { type filter hook output priority 0; {{to}}drop; }
            }
            """);
    }

    /// <summary>Lets all packets pass again.</summary>
    public Task HealAsync() => NftAsync("delete table inet cut");

    private Task NftAsync(string rules)
    {
        var command = Run(InstalledPrograms.Find("nft")!, rules);
        return InstalledPrograms.RunAsync(command[0], command[1..]);
    }
}
