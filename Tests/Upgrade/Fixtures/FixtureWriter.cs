using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Throttle.Server.Access;
using Throttle.Tests.Cluster.Releases.Harness;

namespace Throttle.Tests.Upgrade.Fixtures;

/// <summary>Lets the release fill each store, open it again, and answer questions about it.</summary>
/// <param name="program">The release's <c>throttle.dll</c>.</param>
/// <param name="folder">The folder for the fixtures.</param>
internal sealed partial class FixtureWriter(string program, string folder)
{
    private static readonly string Scripts = Path.Combine(AppContext.BaseDirectory, "Fixtures");

    // A later release may change its wording, its size estimates and the hold texts that it gives out. Nodes have random ports.
    private static readonly string[] Unrecorded = ["type", "title", "detail", "bytes", "hold", "nodes"];

    // Replaces <filler> in a line. Two dead letters of this size move to a page.
    private static readonly string Filler = new('x', 17_000);

    public async Task WriteAsync()
    {
        if (Path.Exists(folder))
        {
            throw new InvalidOperationException($"'{folder}' exists. To write the fixtures of this release again, delete it first.");
        }

        Directory.CreateDirectory(folder);
        FixtureFiles.Write(
            Path.Combine(folder, FixtureFiles.States), StateSamples.All.ToDictionary(sample => sample.Key, sample => Convert.ToHexString(sample.Value().Save())));
        await WriteTokensAsync();
        foreach (var store in Enum.GetValues<Store>())
        {
            await FillAsync(store);
            await RecordAnswersAsync(store);
            Console.WriteLine($"Wrote {Path.Combine(folder, $"{store}")}");
        }

        await ExportAsync();
    }

    /// <summary>A line that begins with <c>times N</c> stands for N lines, in which <c>&lt;n&gt;</c> counts from 1.</summary>
    [GeneratedRegex(@"^times (?<count>\d+) (?<line>.+)$")]
    private static partial Regex Repetition { get; }

    private static IEnumerable<string> LinesOf(string script, Store store) =>
        File.ReadLines(Path.Combine(Scripts, $"{script}-rules.txt"))
            .Concat(store == Store.RuleFile ? [] : File.ReadLines(Path.Combine(Scripts, $"{script}-buckets.txt")))
            .Select(line => line.Replace("<filler>", Filler, StringComparison.Ordinal))
            .SelectMany(Expand);

    private static IEnumerable<string> Expand(string line) => Repetition.Match(line) is { Success: true, Groups: var parts }
        ? Enumerable.Range(1, int.Parse(parts["count"].Value, CultureInfo.InvariantCulture))
            .Select(n => parts["line"].Value.Replace("<n>", $"{n}", StringComparison.Ordinal))
        : [line];

    private static string Shorten(JsonNode answer)
    {
        if (answer is JsonObject fields)
        {
            Array.ForEach(Unrecorded, name => fields.Remove(name));
            foreach (var rule in fields["rules"] as JsonArray ?? [])
            {
                rule!.AsObject().Remove("nodes");
            }

            // The only rule of a decision repeats the decision.
            if (fields.ContainsKey("allowed") && fields["rules"] is JsonArray { Count: 1 })
            {
                fields.Remove("rules");
            }
        }

        return answer.ToJsonString(FixtureFiles.Compact);
    }

    private Task WriteTokensAsync() => new TokenList(
    [
        new("operator", AccessScopes.Admin, AccessToken.HashOf(Script.TokenOf("operator"))),
        new("billing", AccessScopes.Ask | AccessScopes.Refund | AccessScopes.Read, AccessToken.HashOf(Script.TokenOf("billing"))) { Rules = ["cred*"] },
        new("editor", AccessScopes.Read | AccessScopes.Edit, AccessToken.HashOf(Script.TokenOf("editor"))) { Until = new(2999, 1, 1, 0, 0, 0, TimeSpan.Zero) },
        new("expired", AccessScopes.Read, AccessToken.HashOf(Script.TokenOf("expired"))) { Until = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero) },
    ]).WriteAsync(Path.Combine(folder, FixtureFiles.Tokens), CancellationToken.None);

    private async Task ExportAsync()
    {
        using var data = new TempFolder();
        FixtureFiles.Copy(Path.Combine(folder, $"{Store.DataFolder}"), data.Root);
        var run = await TestProcess.RunAsync("dotnet", program, "export", Path.Combine(folder, FixtureFiles.Export), "--data", data.Root);
        Assert.True(run.ExitCode == 0, run.Error);
    }

    private async Task FillAsync(Store store)
    {
        var first = Directory.CreateDirectory(Path.Combine(folder, $"{store}"));
        File.Copy(Path.Combine(Scripts, FixtureFiles.Rules), Path.Combine(first.FullName, FixtureFiles.Rules));
        await using var server = await FixtureServer.OpenAsync(folder, store);
        using var script = new Script(server);
        foreach (var line in LinesOf("write", store))
        {
            if (await script.RunAsync(line) is var (status, body) && status is >= 400 and not 429)
            {
                throw new InvalidOperationException($"{line} got the status {status}: {body}");
            }
        }

        await server.SaveAsync();
    }

    private async Task RecordAnswersAsync(Store store)
    {
        await using var server = await FixtureServer.OpenAsync(folder, store);
        using var script = new Script(server);
        var answers = new StringBuilder();
        foreach (var line in LinesOf("read", store))
        {
            var answer = await script.RunAsync(line) is var (status, body) ? $"{Script.AnswerMark}{status} {Shorten(body)}\n" : "";
            answers.Append(line).Append('\n').Append(answer);
        }

        var path = Path.Combine(folder, FixtureFiles.AnswersOf(store));
        if (File.Exists(path) && File.ReadAllText(path) != answers.ToString())
        {
            File.WriteAllText($"{path}.{store}", answers.ToString());
            throw new InvalidOperationException($"The stores gave different answers: compare '{path}' with '{path}.{store}'.");
        }

        File.WriteAllText(path, answers.ToString());
    }
}
