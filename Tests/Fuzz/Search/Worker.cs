using System.Diagnostics;
using System.Globalization;

namespace Throttle.Tests.Fuzz.Search;

/// <summary>Gives one parser input after input. Those that reach new code are kept, and changed further.</summary>
internal sealed class Worker
{
    private static readonly TimeSpan BetweenReports = TimeSpan.FromSeconds(10);

    private readonly FuzzTarget _target;
    private readonly InputFolder _folder;
    private readonly WorkerState _state;
    private readonly Random _random;
    private readonly Mutator _mutator;
    private readonly List<byte[]> _inputs = [];
    private readonly HashSet<string> _faults = new(StringComparer.Ordinal);

    public Worker(FuzzTarget target, InputFolder folder, WorkerState state, int seed)
    {
        (_target, _folder, _state, _random) = (target, folder, state, new(seed));
        _mutator = new(_random, target.Words);
    }

    /// <summary>Runs until the time has passed, or for so many inputs.</summary>
    public void Run(TimeSpan time, long runs)
    {
        var watch = Stopwatch.StartNew();
        var (first, reported) = (_state.Runs, TimeSpan.Zero);
        Begin();
        while (watch.Elapsed < time && _state.Runs - first < runs)
        {
            Try(_mutator.Change(Choose(), _inputs[_random.Next(_inputs.Count)], WorkerState.MaxLength));
            if (watch.Elapsed - reported >= BetweenReports)
            {
                reported = watch.Elapsed;
                Console.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"  {reported:hh\\:mm\\:ss}  {_state.Runs:N0} runs, {(_state.Runs - first) / reported.TotalSeconds:N0}/s, {Coverage.Edges:N0} edges, {_inputs.Count:N0} inputs, {_faults.Count} faults"));
            }
        }
    }

    /// <summary>Runs the inputs that are known, the smallest first, and forgets those that reach nothing new.</summary>
    private void Begin()
    {
        // The first run of each input also runs static constructors, which no later run does.
        var known = _target.Corpus.Select(input => input.Bytes).Concat(_folder.Reached()).Where(input => input.Length <= WorkerState.MaxLength).OrderBy(input => input.Length).ToList();
        known.ForEach(input => FaultOf(input));
        foreach (var input in known)
        {
            Try(input);
        }

        _folder.KeepOnly(_inputs);
        if (_inputs.Count == 0)
        {
            _inputs.Add([]);
        }
    }

    /// <summary>Chooses an input to change. Half of the time it is one of the latest.</summary>
    private byte[] Choose() => _random.Next(2) == 0
        ? _inputs[_random.Next(_inputs.Count)]
        : _inputs[^(1 + _random.Next(Math.Min(_inputs.Count, 20)))];

    private void Try(byte[] input)
    {
        if (FaultOf(input) is { } fault)
        {
            Report(input, fault);
        }
        else if (Coverage.TakeNew() is { Count: > 0 } news)
        {
            var shortest = Shrinker.Shrink(input, shorter => FaultOf(shorter) is null && Coverage.Has(news));
            _inputs.Add(shortest);
            _folder.AddReached(shortest);
        }
        else
        {
            return;
        }

        _state.Report(Coverage.Edges, _inputs.Count, _faults.Count);
    }

    private Exception? FaultOf(byte[] input)
    {
        _state.Begin(input);
        Coverage.Clear();
        try
        {
            _target.Check(input);
            return null;
        }
        catch (Exception e)
        {
            return e;
        }
    }

    private void Report(byte[] input, Exception fault)
    {
        var place = PlaceOf(fault);
        if (!_faults.Add(place))
        {
            return;
        }

        var shortest = Shrinker.Shrink(input, shorter => FaultOf(shorter) is { } other && string.Equals(PlaceOf(other), place, StringComparison.Ordinal));
        FaultReport.Print(_target, _folder.AddFailed(shortest), FaultOf(shortest)!.ToString());
    }

    /// <summary>Returns what tells faults apart: the kind of exception, and the first place outside of the framework.</summary>
    private static string PlaceOf(Exception fault)
    {
        var frames = new StackTrace(fault).GetFrames();
        var own = Array.Find(frames, frame => frame.GetMethod()?.DeclaringType?.Namespace?.StartsWith("System", StringComparison.Ordinal) == false) ?? frames.FirstOrDefault();
        return $"{fault.GetType().Name} in {own?.GetMethod()?.DeclaringType}.{own?.GetMethod()?.Name} at {own?.GetILOffset()}";
    }
}
