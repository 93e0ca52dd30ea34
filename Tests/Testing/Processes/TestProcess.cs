using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Throttle.Testing;

/// <summary>
/// A program that a test starts. It ends with the test, and its children with it: at the latest when this object is disposed, or
/// when the tests' own process ends. A wait that fails says what the program has printed.
/// </summary>
public sealed class TestProcess : IAsyncDisposable
{
    /// <summary>The variable that gives .NET programs, and those that they start, the time-outs of tests.</summary>
    public const string HookVariable = "DOTNET_STARTUP_HOOKS";

    private const int SigHup = 1;
    private const int SigInt = 2;
    private const int SigTerm = 15;
    private const int SigContOnLinux = 18;
    private const int SigStopOnLinux = 19;

    private static readonly ConcurrentDictionary<Process, bool> Running = new();

    private readonly Process _process;
    private readonly string _name;
    private readonly PrintedText _output = new();
    private readonly PrintedText _error = new();
    private readonly PrintedText _printed = new();
    private readonly Task _reading;

    static TestProcess() => AppDomain.CurrentDomain.ProcessExit += (_, _) =>
    {
        foreach (var process in Running.Keys)
        {
            Kill(process);
        }
    };

    private TestProcess(ProcessStartInfo start)
    {
        _name = Path.GetFileName(start.FileName);
        _process = Process.Start(start)!;
        Running[_process] = true;
        _reading = Task.WhenAll(ReadAsync(_process.StandardOutput, _output), ReadAsync(_process.StandardError, _error));
    }

    /// <summary>Standard output so far.</summary>
    public string Output => _output.ToString();

    /// <summary>Standard error so far.</summary>
    public string Error => _error.ToString();

    /// <summary>Standard output and standard error so far, in the order in which they were read.</summary>
    public string Printed => _printed.ToString();

    /// <summary>Standard input of a program that was started with one.</summary>
    public Stream Input => _process.StandardInput.BaseStream;

    /// <summary>Whether it has ended.</summary>
    public bool HasExited => _process.HasExited;

    /// <summary>Starts a program of this machine.</summary>
    /// <param name="program">Its name, or its path.</param>
    /// <param name="arguments">Its arguments.</param>
    public static TestProcess Start(string program, params IEnumerable<string> arguments) => new(InfoOf(program, arguments));

    /// <summary>As <see cref="Start"/>, with a standard input to write to.</summary>
    public static TestProcess StartWithInput(string program, params IEnumerable<string> arguments)
    {
        var start = InfoOf(program, arguments);
        start.RedirectStandardInput = true;
        return new(start);
    }

    /// <summary>As <see cref="Start"/>, with another working directory.</summary>
    public static TestProcess StartIn(string folder, string program, params IEnumerable<string> arguments)
    {
        var start = InfoOf(program, arguments);
        start.WorkingDirectory = folder;
        return new(start);
    }

    /// <summary>As <see cref="Start"/>, for a .NET program whose methods are optimized before their first call.</summary>
    public static TestProcess StartOptimized(string program, params IEnumerable<string> arguments)
    {
        var start = InfoOf(program, arguments);
        start.Environment["DOTNET_TieredCompilation"] = "0";
        return new(start);
    }

    /// <summary>Runs a program to its end.</summary>
    public static Task<ProgramRun> RunAsync(string program, params IEnumerable<string> arguments) => EndOfAsync(Start(program, arguments));

    /// <summary>As <see cref="RunAsync"/>, with another working directory.</summary>
    public static Task<ProgramRun> RunInAsync(string folder, string program, params IEnumerable<string> arguments) => EndOfAsync(StartIn(folder, program, arguments));

    /// <summary>Runs a program to its end, with a text as its standard input.</summary>
    public static async Task<ProgramRun> RunWithInputAsync(string input, string program, params IEnumerable<string> arguments)
    {
        var process = StartWithInput(program, arguments);
        try
        {
            await process._process.StandardInput.WriteAsync(input);
            process._process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The program did not read to the end. Its exit code and its output say why.
        }

        return await EndOfAsync(process);
    }

    /// <summary>Waits until standard output holds a text.</summary>
    /// <returns>All of standard output so far.</returns>
    public Task<string> WaitForOutputAsync(string text) => WaitForAsync(_output, "standard output", text, soFar => soFar.Contains(text, StringComparison.Ordinal) ? soFar : null);

    /// <summary>Waits until standard error holds a text.</summary>
    /// <returns>All of standard error so far.</returns>
    public Task<string> WaitForErrorAsync(string text) => WaitForAsync(_error, "standard error", text, soFar => soFar.Contains(text, StringComparison.Ordinal) ? soFar : null);

    /// <summary>Waits until standard output has a whole line with a text in it.</summary>
    /// <returns>The first such line, without its end.</returns>
    public Task<string> WaitForLineAsync(string text) => WaitForAsync(_output, "a line of standard output", text, soFar =>
        Array.Find(soFar.Split('\n')[..^1], line => line.Contains(text, StringComparison.Ordinal))?.TrimEnd('\r'));

    /// <summary>Sends SIGTERM.</summary>
    public void Terminate() => Send(SigTerm);

    /// <summary>Sends SIGHUP.</summary>
    public void HangUp() => Send(SigHup);

    /// <summary>Sends SIGINT, as Ctrl+C does.</summary>
    public void Interrupt() => Send(SigInt);

    /// <summary>Freezes it on Linux, as if its machine hung. It still ends with the test.</summary>
    public void Freeze() => Send(SigStopOnLinux);

    /// <summary>Lets it run again after <see cref="Freeze"/>.</summary>
    public void Thaw() => Send(SigContOnLinux);

    /// <summary>Ends it and its children as <c>kill -9</c> does.</summary>
    public async Task KillAsync()
    {
        Kill(_process);
        await WaitForExitAsync();
    }

    /// <summary>Waits until it has ended and everything that it printed is read.</summary>
    /// <returns>The exit code.</returns>
    public Task<int> WaitForExitAsync() => WaitForExitAsync(Patience.OfTest);

    /// <summary>The same for a program that may need more than the usual time.</summary>
    public async Task<int> WaitForExitAsync(TimeSpan longest)
    {
        try
        {
            using var patience = new CancellationTokenSource(longest);
            await _process.WaitForExitAsync(patience.Token);
            await _reading.WaitAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"{_name} should have ended within {longest}. It printed:\n{Printed}");
        }

        return _process.ExitCode;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Kill(_process);
        await WaitForExitAsync();
        Running.TryRemove(_process, out _);
        _process.Dispose();
    }

    [DllImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Kill(int process, int signal);

    private static void Kill(Process process)
    {
        try
        {
            process.Kill(entireProcessTree: true);
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception or AggregateException)
        {
            // It or one of its children ended by itself meanwhile. WaitForExitAsync fails where that is not so.
        }
    }

    private static ProcessStartInfo InfoOf(string program, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };

        // Other tests of this process set variables that a silo reads.
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("THROTTLE_", StringComparison.OrdinalIgnoreCase)).ToArray())
        {
            start.Environment.Remove(name);
        }

        // ./test sets it for the suites. It slows down a program that runs for seconds.
        start.Environment.Remove("DOTNET_TC_CallCountingDelayMs");

        // The upgrade test compiles this file without the hook.
        if (typeof(TestProcess).Assembly.GetType("StartupHook") is { } hook)
        {
            start.Environment[HookVariable] = hook.Assembly.Location;
        }

        return start;
    }

    private static async Task<ProgramRun> EndOfAsync(TestProcess process)
    {
        await using (process)
        {
            var exitCode = await process.WaitForExitAsync();
            return new(exitCode, process.Output, process.Error);
        }
    }

    private void Send(int signal) => Assert.Equal(0, Kill(_process.Id, signal));

    private async Task ReadAsync(StreamReader reader, PrintedText text)
    {
        var buffer = new char[1024];
        int count;
        while ((count = await reader.ReadAsync(buffer)) > 0)
        {
            _printed.Append(buffer.AsSpan(0, count));
            text.Append(buffer.AsSpan(0, count));
        }
    }

    private async Task<string> WaitForAsync(PrintedText from, string where, string text, Func<string, string?> find)
    {
        var begin = TimeProvider.System.GetTimestamp();
        while (true)
        {
            // In this order: what is printed after the look ends the wait below.
            var (more, hasEnded) = (from.More, _reading.IsCompleted);
            if (find(from.ToString()) is { } found)
            {
                return found;
            }

            var left = Patience.OfTest - TimeProvider.System.GetElapsedTime(begin);
            if (hasEnded || left <= TimeSpan.Zero)
            {
                Assert.Fail($"{_name} should have printed '{text}' to {where} {(hasEnded ? "before it ended" : $"within {Patience.OfTest}")}. It printed:\n{Printed}");
            }

            await Task.WhenAny(more, _reading, Task.Delay(left, TimeProvider.System));
        }
    }
}
