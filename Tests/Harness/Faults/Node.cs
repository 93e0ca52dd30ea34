using System.Net;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Tests.Harness.Faults;

/// <summary>A program on a machine of its own, which can fail and start again.</summary>
/// <param name="machine">The machine.</param>
/// <param name="port">The port that opens when the program is ready.</param>
/// <param name="command">The program and its arguments.</param>
internal sealed class Node(Machine machine, int port, string[] command) : IDisposable
{
    private const int SigQuit = 3;
    private const int SigKill = 9;
    private const int SigTerm = 15;
    private const int SigCont = 18;
    private const int SigStop = 19;
    private ServerProcess? _process;

    /// <summary>The machine.</summary>
    public Machine Machine => machine;

    /// <summary>The address and the port that opens when the program is ready.</summary>
    public IPEndPoint Endpoint { get; } = new(machine.Address, port);

    /// <summary>Starts the program, and waits until it is ready.</summary>
    public async Task StartAsync() => _process = await ServerProcess.StartAsync(Endpoint, machine.Run(command));

    /// <summary>Starts the program, and does not wait for it.</summary>
    public void Launch() => _process = ServerProcess.Launch(machine.Run(command));

    /// <summary>Ends the program without any warning. The system closes its connections.</summary>
    public async Task CrashAsync()
    {
        _process!.Send(SigKill);
        await _process.WaitForExitAsync();
    }

    /// <summary>Makes PostgreSQL end all its processes without a checkpoint, so that it recovers at its next start as after a crash.</summary>
    public async Task AbortAsync()
    {
        _process!.Send(SigQuit);
        await _process.WaitForExitAsync();
    }

    /// <summary>Asks the program to stop, and waits until it has.</summary>
    public async Task StopAsync()
    {
        _process!.Send(SigTerm);
        await _process.WaitForExitAsync();
    }

    /// <summary>Stops the program from running. Its connections stay open.</summary>
    public void Freeze() => _process!.Send(SigStop);

    /// <summary>Lets a frozen program go on.</summary>
    public void Thaw() => _process!.Send(SigCont);

    /// <summary>Whether the program has ended by itself.</summary>
    public bool HasEnded => _process!.HasEnded;

    public int ExitCode => _process!.ExitCode;

    /// <inheritdoc/>
    public void Dispose() => _process?.Dispose();
}
