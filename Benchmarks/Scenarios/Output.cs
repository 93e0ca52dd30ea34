using Spectre.Console;
using Throttle.Benchmarks.Measuring;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Writes the tables to the terminal, as text or Markdown, or into a document.</summary>
/// <param name="isMarkdown">Whether to write Markdown.</param>
/// <param name="document">The document whose figures are replaced, or null.</param>
internal sealed class Output(bool isMarkdown, FileInfo? document)
{
    private const int WidthOfFiles = 200;

    /// <summary>Whether the tables of a scenario can be written. A document has markers only for the scenarios that it shows.</summary>
    public bool HasPlaceFor(Scenario scenario) => document is null || MarkdownFile.HasPlace(document, scenario.Name);

    /// <summary>Runs a scenario and writes its tables.</summary>
    public async Task RunAsync(Scenario scenario, Session session)
    {
        // Describe the machine before the run, so that its load does not include the benchmark itself.
        var rounds = scenario.RunsOnce || session.Effort.Rounds == 1 ? "one run" : $"{session.Effort.Rounds} rounds";
        var page = document is null ? "" : await File.ReadAllTextAsync(document.FullName, CancellationToken.None);
        var machine = $"{await Machine.DescribeAsync(page)}; {rounds}.";
        Console.Error.WriteLine($"{scenario.Name}: {scenario.Description}");
        session.Tables.Clear();
        await scenario.RunAsync(session);
        var text = string.Join("\n\n", session.Tables.Select(table => table.ToMarkdown()).Append(machine));
        if (document is not null)
        {
            MarkdownFile.Replace(document, scenario.Name, text);
        }
        else if (isMarkdown)
        {
            Console.WriteLine($"{text}\n");
        }
        else
        {
            session.Tables.ForEach(Show);
            Console.WriteLine(machine);
        }
    }

    private static void Show(ResultTable table)
    {
        if (Console.IsOutputRedirected)
        {
            AnsiConsole.Profile.Width = WidthOfFiles;
        }

        var shown = new Table().Border(TableBorder.Rounded);
        foreach (var column in table.Columns)
        {
            shown.AddColumn(new TableColumn(Plain(column)));
        }

        table.Rows.ForEach(row => shown.AddRow(Array.ConvertAll(row, Plain)));
        AnsiConsole.Write(shown);
        foreach (var note in table.Notes)
        {
            Console.WriteLine(note);
        }
    }

    private static string Plain(string cell) => Markup.Escape(cell.Replace("`", "", StringComparison.Ordinal));
}
