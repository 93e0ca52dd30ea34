using System.Text.Encodings.Web;
using System.Text.Json;

namespace Throttle.Tests.Cluster.Releases.Harness;

/// <summary>The names and the form of the files among the fixtures of a release.</summary>
internal static class FixtureFiles
{
    public const string States = "states.json";
    public const string Tokens = "tokens.json";
    public const string Rules = "rules.yaml";
    public const string Records = "records.json";
    public const string Schema = "schema.sql";

    /// <summary>The export of the data folder. Release 0.1.0 has none.</summary>
    public const string Export = "export.jsonl";

    /// <summary>The texts of holds and leases, which callers keep across an upgrade.</summary>
    public const string Texts = "texts.json";

    public static JsonSerializerOptions Compact { get; } = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static string AnswersOf(Store store) => store == Store.RuleFile ? "node-answers.txt" : "silo-answers.txt";

    /// <summary>Reads a JSON object. A missing file has no entries.</summary>
    public static Dictionary<string, T> Read<T>(string path) =>
        File.Exists(path) ? JsonSerializer.Deserialize<Dictionary<string, T>>(File.ReadAllText(path))! : [];

    /// <summary>Writes a JSON object with one entry a line.</summary>
    public static void Write<T>(string path, IEnumerable<KeyValuePair<string, T>> entries)
    {
        var lines = entries.OrderBy(entry => entry.Key, StringComparer.Ordinal)
            .Select(entry => $"  {JsonSerializer.Serialize(entry.Key, Compact)}: {JsonSerializer.Serialize(entry.Value, Compact)}");
        File.WriteAllText(path, $"{{\n{string.Join(",\n", lines)}\n}}\n");
    }

    public static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from))
        {
            // The time of a lock file says when the last server ended. Git does not keep it.
            var copy = Path.Combine(to, Path.GetFileName(file));
            File.Copy(file, copy);
            File.SetLastWriteTimeUtc(copy, DateTime.UnixEpoch);
        }
    }
}
