using System.Text.Json.Nodes;
using System.Xml.Linq;
using Throttle.Tests.Cluster.Releases.Harness;

namespace Throttle.Tests.Cluster.Releases;

/// <summary>Today's server opens the data of each release, and must answer as that release did after a restart. Answers may gain fields.</summary>
public sealed class StoredDataTests
{
    [Fact]
    public void Fixtures_OfTheLastRelease_Exist()
    {
        var last = XDocument.Load(Path.Combine(Repository.Root, "Directory.Build.props")).Descendants("LastReleaseVersion").Single().Value;

        Assert.True(Fixtures.Releases.Contains(last), $"Release {last} has no fixtures; run scripts/upgrade-test --write-fixtures.");
    }

    [Theory]
    [InlineData(Store.DataFolder)]
    [InlineData(Store.Json)]
    [InlineData(Store.RuleFile)]
    [Trait("Category", "Exhaustive")]
    public Task Server_OnTheFilesOfARelease_AnswersAsTheReleaseDid(Store store) => CompareAsync(Fixtures.Releases, store);

    [RedisFact]
    public Task Server_OnTheRedisRecordsOfARelease_AnswersAsTheReleaseDid() => CompareAsync(Fixtures.Releases, Store.Redis);

    [PostgresFact]
    [Trait("Category", "Exhaustive")]
    public Task Server_OnThePostgresSchemaOfARelease_AnswersAsTheReleaseDid() => CompareAsync(Fixtures.ReleasesAfterTheFirst, Store.Postgres);

    private static async Task CompareAsync(IEnumerable<string> releases, Store store)
    {
        Assert.NotEmpty(releases);
        foreach (var release in releases)
        {
            await using var server = await FixtureServer.OpenAsync(Fixtures.PathOf(release), store);
            await CompareAsync(server, release, store);
        }
    }

    internal static async Task CompareAsync(FixtureServer server, string release, Store store)
    {
        using var script = new Script(server);
        var lines = await File.ReadAllLinesAsync(Fixtures.PathOf(release, FixtureFiles.AnswersOf(store)));
        Assert.Contains(lines, line => line.StartsWith(Script.AnswerMark, StringComparison.Ordinal));

        var differences = new List<string>();
        for (var i = 0; i < lines.Length; i++)
        {
            var request = lines[i];
            if (await script.RunAsync(request) is var (status, body))
            {
                var expected = lines[++i][Script.AnswerMark.Length..].Split(' ', 2);
                var found = expected[0] == $"{status}" ? Differences("$", JsonNode.Parse(expected[1]), body) : [$"status is {status}, not {expected[0]}: {body.ToJsonString()}"];
                differences.AddRange(found.Select(difference => $"{release}/{FixtureFiles.AnswersOf(store)}:{i}: {request}: {difference}"));
            }
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private static IEnumerable<string> Differences(string path, JsonNode? expected, JsonNode? actual) => (expected, actual) switch
    {
        (JsonObject fields, JsonObject found) => fields.SelectMany(field => Differences($"{path}.{field.Key}", field.Value, found[field.Key])),
        (JsonArray items, JsonArray found) when items.Count == found.Count => items.SelectMany((item, i) => Differences($"{path}[{i}]", item, found[i])),
        _ => JsonNode.DeepEquals(expected, actual) ? [] : [$"{path} is {actual?.ToJsonString() ?? "null"}, not {expected?.ToJsonString() ?? "null"}"],
    };
}
