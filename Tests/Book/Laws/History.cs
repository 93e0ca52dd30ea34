using System.Globalization;
using Throttle.Testing.Book.Laws.Steps;

namespace Throttle.Testing.Book.Laws;

/// <summary>Requests, edits and overrides under one rule, at fixed instants over weeks or months.</summary>
public sealed class History
{
    internal const string RuleId = "api";

    private readonly Edit _first;
    private readonly HistoryStep[] _steps;

    internal History(Edit first, HistoryStep[] steps)
    {
        _first = first;
        _steps = steps;
    }

    public static DateTimeOffset Start { get; } = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public int Length => _steps.Length;

    public static History Of(ulong seed) => new HistoryWriter(new(seed)).Write();

    /// <summary>Returns the history with its first rule, and only the steps at these places.</summary>
    public History Only(int[] steps) => new(_first, Array.ConvertAll(steps, place => _steps[place]));

    /// <summary>Runs the history on an engine without rules.</summary>
    public async Task<Transcript> RunAsync(ILawHost host)
    {
        var run = new HistoryRun(host);
        foreach (var step in _steps.Prepend(_first))
        {
            try
            {
                await run.DoAsync(step);
            }
            catch (Exception e)
            {
                run.Transcript.Error = $"{step}: {e}";
                break;
            }
        }

        return run.Transcript;
    }

    internal static string Format(DateTimeOffset instant) =>
        instant.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture);

    internal History Without<TStep>() => new(_first, Array.FindAll(_steps, step => step is not TStep));

    /// <summary>Returns the history with a look at the levels before and after each refund.</summary>
    internal History WithMeasuredRefunds() =>
        new(_first, Array.ConvertAll(_steps, step => step is RefundById refund ? refund with { IsMeasured = true } : step));

    /// <summary>Returns the steps in words, with the answers of a run.</summary>
    internal IEnumerable<string> Describe(Transcript transcript) =>
        _steps.Prepend(_first).Select(step => transcript.Answers.TryGetValue(step.At, out var answer) ? $"{step} -> {answer}" : $"{step}");
}
