using Throttle.Testing.Book.Laws.Steps;

namespace Throttle.Testing.Book.Laws;

/// <summary>Checks the laws for one history on one engine. Laws that need the same run share it.</summary>
/// <param name="history">The history, with all its looks and evictions.</param>
/// <param name="engine">Runs a history on a new engine.</param>
public sealed class LawCheck(History history, Func<History, Transcript> engine)
{
    private readonly Variant _whole = new("with looks", history, engine);
    private readonly Variant _evicted = new("with evictions", history.Without<View>(), engine);
    private readonly Variant _plain = new("on this engine", history.Without<View>().Without<Evict>(), engine);

    /// <returns>Null if the law holds.</returns>
    public Violation? Check(Law law) => law switch
    {
        Law.Looks => Compare(_whole, _evicted, "without"),
        Law.Sleep => Compare(_evicted, _plain, "without"),
        Law.Engines => Compare(_plain, new("in process", _plain.History, LocalLawHost.Run), "in process"),
        Law.Periods => Find(law, _plain) ?? Find(law, _evicted),
        _ => Find(law, new("measured", _evicted.History.WithMeasuredRefunds(), engine)),
    };

    private static Violation? Find(Law law, Variant run) =>
        run.Violation(run.Transcript.Error ?? run.Transcript.Violations.GetValueOrDefault(law));

    private static Violation? Compare(Variant run, Variant reference, string referenceName)
    {
        if ((run.Violation(run.Transcript.Error) ?? reference.Violation(reference.Transcript.Error)) is { } failure)
        {
            return failure;
        }

        foreach (var (at, answer) in run.Transcript.Answers)
        {
            var expected = reference.Transcript.Answers.GetValueOrDefault(at);
            if (answer != expected)
            {
                return run.Violation($"At {History.Format(at)}, the answer is '{answer}' {run.Name}, and '{expected}' {referenceName}.");
            }
        }

        return null;
    }

    private sealed class Variant(string name, History history, Func<History, Transcript> engine)
    {
        public string Name => name;

        public History History => history;

        public Transcript Transcript => field ??= engine(history);

        public Violation? Violation(string? text) => text is null ? null : new(text, history.Describe(Transcript));
    }
}
