using System.Diagnostics;
using System.Globalization;

namespace Throttle.Tests.Fuzz.Search;

/// <summary>
/// Runs one target in a process of its own, which is started again when an input ends it or never comes back.
/// </summary>
internal sealed class FuzzRun(string program, string folder, FuzzTarget target)
{
    private const int MaxStarts = 10;

    // 1 GiB, in hexadecimal.
    private const string MaxMemory = "0x40000000";

    // The limits for one input. Processor time does not depend on other load; the clock finds an input that waits for ever.
    private static readonly TimeSpan MaxProcessorTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxTime = TimeSpan.FromMinutes(2);

    private readonly InputFolder _inputs = new(folder, target.Name);
    private readonly List<string> _lost = [];

    /// <summary>Runs the target.</summary>
    /// <returns>The number of faults.</returns>
    public async Task<long> RunAsync(TimeSpan time, long runs, int seed, CancellationToken cancellationToken)
    {
        File.Delete(_inputs.StatePath);
        using var state = new WorkerState(_inputs.StatePath);
        var watch = Stopwatch.StartNew();
        Console.WriteLine($"{target.Name}: {target.Summary}");
        for (var start = 0; start < MaxStarts && watch.Elapsed < time && state.Runs < runs && !cancellationToken.IsCancellationRequested; start++)
        {
            var before = state.Runs;
            if (await WorkAsync(state, time - watch.Elapsed, runs - before, seed + start, cancellationToken) is { } fault)
            {
                _lost.Add(_inputs.AddFailed(state.Input));
                FaultReport.Print(target, _lost[^1], fault);
                if (state.Runs == before)
                {
                    // It did not even begin.
                    break;
                }
            }
        }

        var faults = state.Faults + _lost.Distinct(StringComparer.Ordinal).Count();
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture, $"  {watch.Elapsed:hh\\:mm\\:ss}  {state.Runs:N0} runs, {state.Edges:N0} edges, {state.Kept:N0} inputs, {faults} faults"));
        return faults;
    }

    /// <returns>What went wrong with the present input; null if the worker ended by itself.</returns>
    private async Task<string?> WorkAsync(WorkerState state, TimeSpan time, long runs, int seed, CancellationToken cancellationToken)
    {
        string[] arguments = [program, FuzzCommand.Work, target.Name, $"{(long)time.TotalMilliseconds}", $"{runs}", $"{seed}", folder];

        // The worker ends when its standard input does, so that it does not outlive this process.
        var info = new ProcessStartInfo("dotnet", arguments) { RedirectStandardInput = true, Environment = { ["DOTNET_GCHeapHardLimit"] = MaxMemory } };
        using var worker = Process.Start(info)!;
        try
        {
            var fault = await WatchAsync(worker, state, cancellationToken);
            return fault ?? (worker.ExitCode == 0 || cancellationToken.IsCancellationRequested ? null : $"The process ended with {worker.ExitCode}.");
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        finally
        {
            worker.Kill();
        }
    }

    private static async Task<string?> WatchAsync(Process worker, WorkerState state, CancellationToken cancellationToken)
    {
        var (runs, used, since) = (-1L, TimeSpan.Zero, Stopwatch.StartNew());
        var ended = worker.WaitForExitAsync(cancellationToken);
        while (await Task.WhenAny(ended, Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System, cancellationToken)) != ended)
        {
            cancellationToken.ThrowIfCancellationRequested();
            worker.Refresh();
            if (state.Runs != runs || worker.HasExited)
            {
                (runs, used, since) = (state.Runs, worker.HasExited ? used : worker.TotalProcessorTime, Stopwatch.StartNew());
            }
            else if (worker.TotalProcessorTime - used > MaxProcessorTime || since.Elapsed > MaxTime)
            {
                return $"The input takes longer than {MaxProcessorTime.TotalSeconds:N0} s.";
            }
        }

        await ended;
        return null;
    }
}
