using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Throttle.Core.Fields;
using Throttle.Core.Rules;

namespace Throttle.Server.RuleFiles;

/// <summary>
/// Keeps the overrides in a file beside the rule file. The first line has all of them as a JSON array. Each other line has one change.
/// </summary>
internal static class OverrideFile
{
    /// <summary>The changes after which the file is written anew.</summary>
    private const int MaxLines = 10_000;

    private const string Rule = "rule";
    private const string Key = "key";
    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Reads the overrides, and writes each further change to the file.</summary>
    /// <param name="ruleFile">The path of the rule file; null to keep the overrides in memory.</param>
    /// <param name="clock">Tells which overrides have ended, and need not be written anew.</param>
    /// <param name="log">Records when the file cannot be read or written.</param>
    /// <param name="saved">Learns after each change whether the file has it.</param>
    public static KeyOverrides Open(string? ruleFile, TimeProvider clock, ILogger log, Action<bool>? saved = null)
    {
        var overrides = new KeyOverrides();
        if (ruleFile is null)
        {
            return overrides;
        }

        var lines = new LineLog($"{ruleFile}.overrides", MaxLines, log);
        lines.Read((line, isFirst) => Read(line, isFirst, overrides));
        overrides.Changed += (rule, key, value) => lines.Add(isFirst => isFirst
            ? WriteAll()
            : (value is null ? Name(rule, key) : OverrideFields.ToJson(value)).ToJsonString(Plain));
        overrides.Changed += (_, _, _) => saved?.Invoke(!lines.IsFailing);
        overrides.Erased += () => lines.Replace([WriteAll()]);
        return overrides;

        string WriteAll() =>
            new JsonArray([.. overrides.InForce(clock.GetUtcNow().UtcTicks).Select(OverrideFields.ToJson)]).ToJsonString(Plain);
    }

    private static void Read(string line, bool isFirst, KeyOverrides overrides)
    {
        try
        {
            var json = JsonNode.Parse(line)!;
            if (!isFirst)
            {
                Apply(json, overrides);
                return;
            }

            // All are read before any is replaced. So if the line is damaged, those of the older file stay.
            KeyOverride[] all = [.. json.AsArray().Select(one => Read(one!))];
            foreach (var old in overrides.All().ToArray())
            {
                overrides.Remove(old.Rule, old.Key);
            }

            Array.ForEach(all, one => overrides.Set(one));
        }
        catch (Exception e) when (e is not FormatException)
        {
            throw new FormatException(e.Message, e);
        }
    }

    private static void Apply(JsonNode change, KeyOverrides overrides)
    {
        if (change["limit"] is null && change["plan"] is null)
        {
            overrides.Remove(change[Rule]!.GetValue<string>(), change[Key]!.GetValue<string>());
        }
        else
        {
            overrides.Set(Read(change));
        }
    }

    private static KeyOverride Read(JsonNode json)
    {
        var faults = new FieldFaults();
        var fields = new FieldMap([.. json.AsObject().Select(NodeOf)], 0);
        string Text(string name) => json[name]!.GetValue<string>();
        var value = OverrideFields.Read(fields, Text(Rule), Text(Key), Text("author"), faults);
        return faults.All.Select(fault => fault.Message).Concat(value.Faults().Select(fault => fault.Message)).FirstOrDefault() is { } message
            ? throw new FormatException(message)
            : value;
    }

    // The reader of rule files takes a second for a few thousand lines.
    private static (FieldScalar Name, FieldNode Value) NodeOf(KeyValuePair<string, JsonNode?> field) =>
        (new(field.Key, IsPlain: false, 0), NodeOf(field.Value));

    private static FieldNode NodeOf(JsonNode? json) => json switch
    {
        JsonObject map => new FieldMap([.. map.Select(NodeOf)], 0),
        JsonArray list => new FieldList([.. list.Select(NodeOf)], 0),
        _ => new FieldScalar($"{json}", IsPlain: false, 0),
    };

    private static JsonObject Name(string rule, string key) => new() { [Rule] = rule, [Key] = key };
}
