using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Cli.Data;
using Throttle.Core;
using Throttle.Core.Inline;
using Throttle.Core.Queues;
using Throttle.Core.Rules;

namespace Throttle.Tests.Cli;

public sealed class DataTests : IDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - { id: prepaid, key: account, limit: { algorithm: credits, max: 100, debt: 50 } }
          - { id: daily, key: [user, path], limit: { algorithm: sliding-log, limit: 5, window: 1d } }
          - { id: mail, key: box, limit: { algorithm: queue, capacity: 9, drain: 1/h }, deliver: { url: "http://127.0.0.1:1/" } }
        """;

    private readonly TempFolder _folder = new();

    public DataTests() => File.Copy(Path.Combine(Repository.Root, "Tests/Cluster/Releases/Fixtures/0.1.0/DataFolder/throttle.db"), _folder.PathOf("throttle.db"));

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("acme", "\"acme\"")]
    [InlineData("a,\"b\";=1\n", "\"a,\"\"b\"\";=1\n\"")]
    [InlineData("=1+1", "\"'=1+1\"")]
    [InlineData("\t@x", "\"'\t@x\"")]
    [InlineData("007", "\"'007\"")]
    [InlineData("'a", "\"''a\"")]
    [InlineData("TRUE", "\"'TRUE\"")]
    [InlineData("Mar-1", "\"'Mar-1\"")]
    public void Csv_KeepsAKeyAsText(string key, string cell) =>
        Assert.Equal($"{cell},\"r\",5,2,3,,1.5,,", new BucketRow(key, "r", 5, 3, 1.5m).ToCsv());

    [Fact]
    public async Task Buckets_ListsEveryPageOfEveryRule()
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Rules));
        Task<CommandRun> RunAsync(params string[] arguments) => CommandRun.RunAsync([.. arguments, "--server", node.Addresses[0]]);
        Assert.Equal("[\n]\n", (await RunAsync("buckets", "--json")).Output);
        await RunAsync("debit", "prepaid", "007", "20");
        await Task.WhenAll(Enumerable.Range(0, 1500).Select(i => node.Throttle.AcquireAsync([("user", $"{i}"), ("path", "/")]).AsTask()));

        var rows = JsonElement.Parse((await RunAsync("buckets", "--json")).Output).EnumerateArray().ToList();

        Assert.Equal(1501, rows.DistinctBy(row => row.GetProperty("key").GetString()).Count());
        Assert.Equal(1500, rows.Skip(1).Sum(row => row.GetProperty("used").GetInt64()));
        Assert.Equal($"{BucketRow.CsvHead}\n\"'007\",\"prepaid\",100,,0,-20,,,\n", (await RunAsync("buckets", "prepaid", "--csv")).Output);
        var first = (await RunAsync("buckets", "-n", "1")).Output;
        Assert.Matches("007.*-20", first);
        ApprovedMessages.Expect("the first of many buckets", first.TrimEnd().Split('\n')[^1]);
        Assert.Contains("404", (await RunAsync("buckets", "none", "--csv")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failed_ListsTheDeadLettersOfEveryKey()
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Rules.Replace(":1/\" }", ":1/\", attempts: 1 }", StringComparison.Ordinal)));
        Task<CommandRun> RunAsync(params string[] arguments) => CommandRun.RunAsync([.. arguments, "--server", node.Addresses[0]]);
        Assert.Equal("There are no dead letters.", (await RunAsync("failed", "mail")).Output.TrimEnd());
        for (var box = 0; box < 150; box++)
        {
            await node.Services.GetRequiredService<IWorkQueues>().EnqueueAsync("mail", $"{box}", new("job", default));
        }

        await Eventually.IsTrueAsync(
            async () => JsonElement.Parse((await RunAsync("failed", "mail", "--json")).Output).GetArrayLength() == 150, "both pages are listed");

        var first = (await RunAsync("failed", "mail", "-n", "1")).Output;
        Assert.Matches("0 .*job .*127.0.0.1:1", first);
        Assert.Contains("There are more", first, StringComparison.Ordinal);
        Assert.Contains("409", (await RunAsync("failed", "prepaid")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Erase_OnANodeWithARuleFile_NeedsYesAndLeavesNoTrace()
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", Rules));
        Task<CommandRun> RunAsync(params string[] arguments) => CommandRun.RunAsync([.. arguments, "--server", node.Addresses[0]]);
        foreach (var name in new[] { "quentin", "other" })
        {
            await RunAsync("credit", "prepaid", name, "7");
            await node.Throttle.AcquireAsync([("user", name), ("path", "/")]);
            await node.Rules.SetOverrideAsync(new("daily", $"{name}|*", LimitBy.Unlimited("any").Limit, EditNote.Program));
            await node.Services.GetRequiredService<IWorkQueues>().EnqueueAsync("mail", name, new("1", default));
            await node.Services.GetRequiredService<IInlineLimits>().AskAsync(new("redis", name, LimitBy.TokenBucket("any", 5, "1/d").Limit));
        }

        await node.Rules.ReplaceAsync(node.Rules.Current.Rules[1..]);

        Assert.Equal((2, 1, 1), ((await RunAsync("erase", "quentin")).ExitCode, (await RunAsync("erase", "", "--yes")).ExitCode, (await RunAsync("erase", "quentin", "--attribute", "usr")).ExitCode));
        Assert.EndsWith("Erased 4 buckets and 1 override.\n", (await RunAsync("erase", "quentin", "--yes")).Output, StringComparison.Ordinal);
        Assert.StartsWith("Found 0 buckets and 0 overrides.", (await RunAsync("erase", "quentin")).Output, StringComparison.Ordinal);
        Assert.Contains("Found 4 buckets and 1 override.", (await RunAsync("erase", "other")).Output, StringComparison.Ordinal);
        Assert.All(Directory.GetFiles(_folder.Root, "rules.yaml.*"), file => Assert.DoesNotContain("quentin", File.ReadAllText(file), StringComparison.Ordinal));
        Assert.All(["rules.yaml.audit", "rules.yaml.overrides"], file => Assert.Contains("other", File.ReadAllText(_folder.PathOf(file)), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Import_CompressedOrSavedByWindows_GivesTheSameStore()
    {
        var text = await ExportAsync("a.jsonl");
        await ExportAsync("b.gz");
        await File.WriteAllTextAsync(_folder.PathOf("c"), text.ReplaceLineEndings("\r\n"), Encoding.Unicode);
        await File.WriteAllTextAsync(_folder.PathOf("d"), text.ReplaceLineEndings("\n\n"), Encoding.UTF8);

        Assert.Equal("Imported 37 records.\n", (await ImportAsync("a.jsonl")).Output);
        foreach (var name in new[] { "b.gz", "c", "d" })
        {
            ApprovedMessages.Expect("import compressed or saved by windows", (await ImportAsync(name)).Output);
        }

        Assert.Equal(1, (await CommandRun.RunAsync(["export", _folder.PathOf("a.jsonl"), "--data", _folder.Root])).ExitCode);
    }

    [Theory]
    [InlineData("throttle-export", "other", "does not begin like")]
    [InlineData("\"version\":1", "\"version\":2", "version 2")]
    [InlineData("credits/a", "credits/b", "checksum")]
    [InlineData("{\"records\":37.*", "", "cut off after 37")]
    [InlineData(":37,.*", ":", "is damaged or cut off")]
    [InlineData(":37,", ":38,", "says 38")]
    [InlineData("(:37,.*)", "$1{}", "continues")]
    [InlineData("(.*credits/a.*\n).*\n", "$1$1", "replaced, repeated or moved")]
    public async Task Import_Damaged_ChangesNothing(string part, string replacement, string fault)
    {
        _folder.Write("bad", Regex.Replace(await ExportAsync("a"), part, replacement, RegexOptions.None, Patience.OfTest));

        Assert.Contains(fault, (await ImportAsync("bad")).Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.PathOf("target")));
    }

    [Theory]
    [InlineData("salvage --redis 127.0.0.1:1 --password s3cr", "'--password'")]
    [InlineData("export --redis 127.0.0.1:1 -a s3cr", "Unrecognized")]
    [InlineData("salvage Host=127.0.0.1;PSW=s3cr", "Unrecognized")]
    [InlineData("salvage app:s3cr@127.0.0.1:1/app", "Unrecognized")]
    [InlineData("serve redis://:s3cr@127.0.0.1:1", "Unrecognized")]
    [InlineData("export - --data redis://:s3cr@127.0.0.1:1", "not a folder")]
    [InlineData("serve --data postgres://app:s3cr@127.0.0.1:1", "not a folder")]
    [InlineData("salvage --postgres-file Host=127.0.0.1;Password=s3cr", "is a connection string")]
    [InlineData("serve --redis-file redis://:s3cr@127.0.0.1:1", "is a connection string")]
    public async Task Password_InTheWrongPlace_IsNotShown(string line, string fault)
    {
        var run = await CommandRun.RunAsync(line.Split(' '));

        Assert.Equal(1, run.ExitCode);
        Assert.Contains(fault, run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cr", run.Output + run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Import_OfAnExportThatMayLackRecords_SaysSo()
    {
        var lines = (await ExportAsync("a")).Split('\n');
        _folder.Write("b", string.Join('\n', [lines[0], lines[2], .. lines[2..^2], "{\"records\":37,\"unreadable\":2}"]));

        var run = await ImportAsync("b");

        Assert.Equal(2, run.ExitCode);
        ApprovedMessages.Expect("an export that may lack records", run.Error);
    }

    [Fact]
    public async Task Export_OfAStoppedServer_ChangesAndCreatesNoFile()
    {
        var before = await File.ReadAllBytesAsync(_folder.PathOf("throttle.db"));

        await ExportAsync("a");

        Assert.Equal(["a", "throttle.db"], Directory.GetFiles(_folder.Root).Select(Path.GetFileName).Order(StringComparer.Ordinal));
        Assert.Equal(before, await File.ReadAllBytesAsync(_folder.PathOf("throttle.db")));
    }

    [Fact]
    public async Task Salvage_OfAFileWithoutItsHead_GivesTheSameExport()
    {
        var before = await ExportAsync("a");
        Assert.Equal("38 readable records, 0 unreadable.\n", (await CommandRun.RunAsync(["salvage", "--data", _folder.Root])).Output);
        await File.WriteAllBytesAsync(_folder.PathOf("throttle.db"), [.. new byte[100], .. (await File.ReadAllBytesAsync(_folder.PathOf("throttle.db")))[100..]]);
        Assert.Contains("throttle salvage", (await CommandRun.RunAsync(["export", _folder.PathOf("b"), "--data", _folder.Root])).Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_folder.Root, "b*"));

        Assert.Contains("is kept as", (await CommandRun.RunAsync(["salvage", "--data", _folder.Root])).Output, StringComparison.Ordinal);

        Assert.Equal(before, await ExportAsync("b"));
    }

    private async Task<string> ExportAsync(string name)
    {
        Assert.Equal("Exported 37 records.", (await CommandRun.RunAsync(["export", _folder.PathOf(name), "--data", _folder.Root])).Error.Split('\n')[^2]);
        return await File.ReadAllTextAsync(_folder.PathOf(name));
    }

    private Task<CommandRun> ImportAsync(string name) => CommandRun.RunAsync(["import", _folder.PathOf(name), "--data", _folder.PathOf("target")]);
}
