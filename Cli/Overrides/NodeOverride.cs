using System.Text.Json;
using System.Text.Json.Serialization;

namespace Throttle.Cli.Overrides;

/// <summary>An override as a node shows it.</summary>
internal sealed record NodeOverride(
    string Rule,
    string Key,
    string Author,
    [property: JsonPropertyName("limit")] JsonElement Fields = default,
    DateTimeOffset? Until = null,
    string? Reason = null,
    string? Plan = null,
    IReadOnlyList<NodeKeptPlan>? Then = null,
    string? Resting = null,
    string? Warning = null)
{
    /// <summary><c>token-bucket: capacity 20, refill 10/s, then plan pro</c></summary>
    [JsonIgnore]
    public string Limit => OwnLimit + string.Concat((Then ?? []).Select(plan => $", then {plan}"));

    [JsonIgnore]
    public bool HasStoredPlan => Plan is not null || Then is { Count: > 0 };

    private string OwnLimit
    {
        get
        {
            if (Plan is not null)
            {
                return $"plan {Plan}";
            }

            var (algorithm, numbers) = (Fields.GetProperty("algorithm").GetString()!, Fields.EnumerateObject().Where(number => number.Name != "algorithm"));
            var text = string.Join(", ", numbers.Select(number => $"{number.Name} {number.Value.GetRawText().Trim('"')}"));
            return text.Length == 0 ? algorithm : $"{algorithm}: {text}";
        }
    }

    /// <summary>Describes the override and each plan beneath it. A plan shows its end, so that it can be stored again.</summary>
    public string[] Layers()
    {
        var top = Plan is null ? OwnLimit : new NodeKeptPlan(Plan, Until).ToString();
        return [top, .. (Then ?? []).Select(plan => plan.ToString())];
    }
}
