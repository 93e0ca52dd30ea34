using System.Net;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Tests.Harness.Faults;

/// <summary>
/// A network with machines of its own, which can be cut off from one another. Each machine is a network namespace on a bridge. The network ends
/// together with the process that <see cref="Command"/> starts, however that process ends.
/// </summary>
internal sealed class PrivateNetwork
{
    private int _count;

    /// <summary>The address of this process.</summary>
    public static IPAddress OwnAddress { get; } = new([10, 0, 0, 254]);

    /// <summary>Runs a command where it may create a private network, and without the rights of an administrator outside of it.</summary>
    public static string[] Command { get; } =
        ["unshare", "--map-root-user", "--net", "--ipc", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];

    /// <summary>Returns why this machine cannot have a private network, or null if it can.</summary>
    public static async Task<string?> FindObstacleAsync()
    {
        foreach (var program in (string[])["unshare", "ip", "nft", "faketime", "redis-server"])
        {
            if (InstalledPrograms.Find(program) is null)
            {
                return $"{program} is not installed";
            }
        }

        try
        {
            await InstalledPrograms.RunAsync(Command[0], [.. Command[1..], "ip", "link", "add", "throttle0", "type", "bridge"]);
            return null;
        }
        catch (InvalidOperationException e)
        {
            return $"this system allows no network namespaces ({e.Message.Trim()})";
        }
    }

    /// <summary>Creates the network. This process takes part in it.</summary>
    public static async Task<PrivateNetwork> CreateAsync()
    {
        // The names of the namespaces are files in /run, which this process must not share with the system.
        await InstalledPrograms.RunAsync("mount", "-t", "tmpfs", "throttle", "/run");
        await IpAsync("link set lo up");
        await IpAsync("link add bridge0 type bridge");
        await IpAsync($"address add {OwnAddress}/24 dev bridge0");
        await IpAsync("link set bridge0 up");
        return new();
    }

    /// <summary>Adds a machine.</summary>
    public async Task<Machine> AddMachineAsync()
    {
        var number = ++_count;
        var name = FormattableString.Invariant($"machine{number}");
        var machine = new Machine(name, new IPAddress([10, 0, 0, (byte)number]));
        await IpAsync($"netns add {name}");
        await IpAsync($"link add to{number} type veth peer name eth0 netns {name}");
        await IpAsync($"link set to{number} master bridge0 up");
        await IpAsync($"-n {name} address add {machine.Address}/24 dev eth0");
        await IpAsync($"-n {name} link set eth0 up");
        await IpAsync($"-n {name} link set lo up");
        return machine;
    }

    private static Task IpAsync(string arguments) => InstalledPrograms.RunAsync("ip", arguments.Split(' '));
}
