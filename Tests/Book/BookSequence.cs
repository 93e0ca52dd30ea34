using System.Reflection;
using Throttle.Core.Rules;
using Throttle.Testing.Book.Steps;

namespace Throttle.Testing.Book;

/// <summary>The calls, edits and faults of one seed. The same sequence runs on every host.</summary>
public sealed class BookSequence
{
    private readonly bool _hasTokenBuckets;
    private readonly Rule[] _rules;
    private readonly BookStep[] _steps;

    internal BookSequence(bool hasTokenBuckets, Rule[] rules, BookStep[] steps) => (_hasTokenBuckets, _rules, _steps) = (hasTokenBuckets, rules, steps);

    /// <summary>The names of all kinds of steps.</summary>
    public static IEnumerable<string> Kinds => typeof(BookStep).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(BookStep))).Select(type => type.Name);

    /// <summary>The names of the product's operations that the steps take.</summary>
    public static IEnumerable<string> Operations =>
        typeof(BookStep).Assembly.GetTypes().SelectMany(type => type.GetCustomAttribute<TakesAttribute>()?.Operations ?? []);

    public int Length => _steps.Length;

    /// <summary>The first rules and the steps, in words.</summary>
    public IEnumerable<string> Lines => _rules.Select(rule => $"rule {EditRule.Describe(rule)}").Concat(_steps.Select(step => $"{step}"));

    /// <summary>Draws a sequence. Its keys contain the seed, so that several sequences can use one host in turn.</summary>
    public static BookSequence Of(ulong seed) => new SequenceWriter(seed).Write();

    /// <summary>Returns the sequence with only the steps at these places.</summary>
    public BookSequence Only(int[] steps) => new(_hasTokenBuckets, _rules, Array.ConvertAll(steps, i => _steps[i]));

    /// <summary>Runs the steps until the engine and the book disagree.</summary>
    /// <param name="host">The engine.</param>
    /// <param name="happened">Receives the kind of each step that applied, and of its fault.</param>
    /// <returns>The disagreement in words; null if there was none.</returns>
    public async Task<string?> RunAsync(IBookHost host, Action<string>? happened = null)
    {
        using var run = new BookRun(host, new(_hasTokenBuckets, host.Now));
        run.Book.HasEarlierRules = host.ProcessOf(0).Rules.Current is { Rules.Length: > 0 } or { PastById.Count: > 0 };
        await run.EditAsync(_rules);
        foreach (var (number, step) in _steps.Index())
        {
            try
            {
                if (await run.DoAsync(step))
                {
                    happened?.Invoke(step.GetType().Name);
                    if (run.Trouble != Trouble.None)
                    {
                        happened?.Invoke($"{run.Trouble}");
                    }
                }
            }
            catch (Exception e)
            {
                await host.MendAsync();
                return $"Step {number}, {step}: {(e is BookException ? e.Message : e)}";
            }
        }

        return null;
    }
}
