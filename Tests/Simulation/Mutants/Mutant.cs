using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Mutants;

/// <summary>A fault that is put into a copy of the sources, to see whether the simulation finds it.</summary>
/// <param name="Name">A short name.</param>
/// <param name="File">The source file, from the root of the repository.</param>
/// <param name="Text">The text to replace. It must occur once.</param>
/// <param name="Replacement">The faulty text.</param>
/// <param name="Description">What the faulty code does.</param>
/// <param name="Tests">The filter of the Cluster tests that must find it, if the simulation does not run that code.</param>
internal sealed record Mutant(string Name, string File, string Text, string Replacement, string Description, string? Tests)
{
    /// <summary>Whether the account book must find the fault, instead of the stories.</summary>
    public bool IsForBook => Name.StartsWith("book: ", StringComparison.Ordinal);

    /// <summary>Whether the stories of outages must find the fault.</summary>
    public bool IsForOutages => Name.StartsWith("outages: ", StringComparison.Ordinal);

    /// <summary>The scene that must find the fault, for a name such as "scene FrozenOwner: no time signal".</summary>
    public string? SceneName => Name.Split(' ', ':') is ["scene", var scene, ..] ? scene : null;

    /// <summary>The mode in which the faulty code runs.</summary>
    public SiloMode Mode => Name.StartsWith("rows: ", StringComparison.Ordinal) ? SiloMode.LongTail : SiloMode.Awake;

    /// <summary>The seeds that the tests run in that mode.</summary>
    public string TestedSeeds => this switch
    {
        { Mode: not SiloMode.Awake } => SleepTests.Seeds,
        { SceneName: not null } => SceneTests.Seeds,
        { IsForBook: true } => BookTests.Seeds,
        { IsForOutages: true } => OutageTests.Seeds,
        _ => string.Join(',', SimulatedSeeds.All),
    };

    /// <summary>Reads a table with one mutant a line. Fields are separated by tabs, and \n stands for a new line.</summary>
    public static Mutant[] Read(string file) =>
    [
        .. System.IO.File.ReadLines(file).Where(line => !line.StartsWith('#')).Select(line => line.Replace("\\n", "\n", StringComparison.Ordinal).Split('\t'))
            .Select(fields => new Mutant(fields[0], fields[1], fields[2], fields[3], fields[4], fields.ElementAtOrDefault(5))),
    ];

    /// <summary>Puts the fault into a copy of the sources.</summary>
    /// <returns>The original text of the file.</returns>
    /// <exception cref="InvalidOperationException">The text does not occur exactly once.</exception>
    public string Apply(string root)
    {
        var path = Path.Combine(root, File);
        var source = System.IO.File.ReadAllText(path);
        var count = source.Split(Text).Length - 1;
        if (count != 1)
        {
            throw new InvalidOperationException($"The text of the mutant '{Name}' occurs {count} times in {File}; it must occur once. Correct mutants.tsv.");
        }

        System.IO.File.WriteAllText(path, source.Replace(Text, Replacement, StringComparison.Ordinal));
        return source;
    }
}
