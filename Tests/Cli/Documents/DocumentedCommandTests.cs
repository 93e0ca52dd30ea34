using System.Text;
using System.Text.RegularExpressions;

namespace Throttle.Tests.Cli.Documents;

/// <summary>
/// The commands that documents show print what the documents show. Each <c>console</c> block is run as typed, so a document
/// starts its own server; <c>…</c> stands for output that is left out. Two comments above a block say otherwise:
/// <c>&lt;!-- not run: REASON --&gt;</c>, and <c>&lt;!-- file: NAME --&gt;</c>, which makes a file of the block for the commands below it.
/// <c>&lt;!-- stop servers --&gt;</c> stands where the text tells the reader to stop them.
/// <c>&lt;!-- eventually --&gt;</c> repeats each command of the next block until its output fits, for a reader who waits a moment.
/// </summary>
public sealed partial class DocumentedCommandTests
{
    private const string Readme = "README.md";

    /// <summary>The other documents with commands. Those that use buf or Python are left out if that program is not installed.</summary>
    public static TheoryData<string> Documents() =>
        [.. Document.OfToday().Where(path => path != Readme && CanRun(Document.Read(path)))];

    [DocumentTheory]
    [InlineData(Readme)]
    public Task Commands_OfTheReadme_PrintWhatItShows(string path) => Commands_OfADocument_PrintWhatItShows(path);

    [DocumentTheory]
    [MemberData(nameof(Documents))]
    [Trait("Category", "Exhaustive")]
    public async Task Commands_OfADocument_PrintWhatItShows(string path)
    {
        var text = Document.Read(path);
        var expected = new StringBuilder();
        var differences = new List<string>();
        var end = 0;
        await using var shell = new DocumentShell();
        foreach (Match block in Blocks().Matches(text))
        {
            var content = block.Groups["text"];
            if (block.Groups["file"] is { Success: true } file)
            {
                Assert.True(
                    text[..block.Index].Contains($"`{file.Value}`", StringComparison.Ordinal),
                    $"{path} uses the file {file.Value}, but does not tell the reader to save it.");
                shell.WriteFile(file.Value, content.Value);
            }
            else if (IsRun(block))
            {
                var textAbove = text[end..content.Index];
                expected.Append(textAbove);
                expected.Append(await RunBlockAsync(shell, textAbove, content.Value, differences));
                end = content.Index + content.Length;
            }
        }

        Document.Expect(path, expected.Append(text, end, text.Length - end).ToString(), differences.FirstOrDefault(""));
    }

    /// <summary>Runs the commands of a block, and returns the text that the block should have.</summary>
    private static async Task<string> RunBlockAsync(DocumentShell shell, string textAbove, string block, List<string> differences)
    {
        if (textAbove.Contains("<!-- stop servers -->", StringComparison.Ordinal))
        {
            await shell.StopServersAsync();
        }

        var isEventual = textAbove.Contains("<!-- eventually -->", StringComparison.Ordinal);
        var expected = new StringBuilder();
        foreach (Match command in Commands().Matches(block))
        {
            var line = command.Groups["line"].Value;
            var shown = command.Groups["output"].Value;
            var printed = await RunAsync(shell, line, shown);
            if (isEventual && !Fits(shown, printed))
            {
                await Eventually.IsTrueAsync(async () => Fits(shown, await shell.RunAsync(line)), $"'{line}' prints:\n{shown}");
            }
            else if (!Fits(shown, printed))
            {
                differences.Add($"$ {line}\nshould print, by the document:\n{shown}\nIt prints:\n{printed}");
                shown = printed;
            }

            expected.Append($"$ {line}\n{shown}");
        }

        return expected.ToString();
    }

    /// <summary>A document shows the output of a server only if the server refuses to start.</summary>
    private static async Task<string> RunAsync(DocumentShell shell, string line, string shown)
    {
        if (shown.Length > 0 || !DocumentShell.StartsServer(line))
        {
            return await shell.RunAsync(line);
        }

        await shell.StartAsync(line);
        return "";
    }

    private static bool CanRun(string text)
    {
        var lacksBuf = text.Contains("$ buf ", StringComparison.Ordinal) && GrpcClient.Program is null;
        var lacksPython = text.Contains("$ python3 ", StringComparison.Ordinal) && Programs.Find("python3") is null;
        return !lacksBuf && !lacksPython && Blocks().Matches(text).Any(IsRun);
    }

    private static bool IsRun(Match block) =>
        block.Groups["language"].Value is "console" && !block.Groups["file"].Success && !block.Groups["reason"].Success;

    private static bool Fits(string shown, string printed) =>
        Regex.IsMatch(printed, $"^{Regex.Escape(shown).Replace("…", ".*?", StringComparison.Ordinal)}$", RegexOptions.Singleline);

    [GeneratedRegex("(<!-- (not run: (?<reason>[^\n]+)|file: (?<file>[^\n]+)) -->\n *)?```(?<language>\\w*)\n(?<text>.*?)```", RegexOptions.Singleline)]
    private static partial Regex Blocks();

    /// <summary>A command begins with <c>$ </c>, and goes on in the next line after a backslash. The lines up to the next command are its output.</summary>
    [GeneratedRegex(@"^\$ (?<line>([^\n]*\\\n)*[^\n]*)\n(?<output>((?!\$ )[^\n]*\n)*)", RegexOptions.Multiline)]
    private static partial Regex Commands();
}
