using System.Text;

namespace Throttle.Tests.Fuzz;

/// <summary>
/// Every promise holds for the inputs of each corpus, and for some changed ones. The fuzzer looks for more, for as long as you like.
/// </summary>
public sealed class CorpusTests
{
    private const int Seed = 20_260_101;
    private const int Changes = 1_000;

    public static TheoryData<string> Targets => [.. Sound.Select(target => target.Name)];

    public static TheoryData<string, string> Inputs
    {
        get
        {
            var data = new TheoryData<string, string>();
            foreach (var target in Sound)
            {
                foreach (var (name, _) in target.Corpus)
                {
                    data.Add(target.Name, name);
                }
            }

            return data;
        }
    }

    private static IEnumerable<FuzzTarget> Sound => FuzzTarget.All.Where(target => !target.IsFaulty);

    [Theory]
    [MemberData(nameof(Inputs))]
    public void Check_InputOfTheCorpus_KeepsEveryPromise(string target, string input) =>
        FuzzTarget.Named(target).Check(FuzzTarget.Named(target).Corpus.Single(each => string.Equals(each.Name, input, StringComparison.Ordinal)).Bytes);

    [Theory]
    [MemberData(nameof(Targets))]
    public void Check_ChangedInputs_KeepsEveryPromise(string name)
    {
        var target = FuzzTarget.Named(name);
        var inputs = target.Corpus.Select(input => input.Bytes).ToArray();
        var mutator = new Mutator(new Random(Seed), target.Words);
        var accepted = 0;
        for (var i = 0; i < Changes; i++)
        {
            var input = mutator.Next(inputs);
            try
            {
                accepted += target.Check(input) ? 1 : 0;
            }
            catch (Exception e)
            {
                Assert.Fail($"Seed {Seed}, input {i}: {Encoding.UTF8.GetString(input)} ({Convert.ToBase64String(input)}): {e}");
            }
        }

        // The changes reach both ends of the parser.
        Assert.InRange(accepted, 1, Changes - 1);
    }
}
