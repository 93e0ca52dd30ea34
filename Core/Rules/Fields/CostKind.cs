using System.Text.Json.Nodes;
using Throttle.Core.Fields;
using Throttle.Core.Limiters;

namespace Throttle.Core.Rules.Fields;

/// <summary>The cost of a unit: a number of permits, the name of an attribute that holds it, or a sum of both kinds.</summary>
internal sealed class CostKind : FieldKind<Cost>
{
    private static readonly char[] Signs = ['+', '*'];

    public override string Type => "cost";

    public override string Range => $"0 to {Limits.MaxPermits}, the name of an attribute, or a sum such as input + 6 * output";

    public override string Advice => "use a number of permits, or the name of an attribute";

    public override Cost Read(MapReader from, string name, FieldNode node, Cost standIn) =>
        from.Text(name, node) is not { } text ? standIn
        : WholeNumbers.TryParse(text, out var permits) ? new Cost(permits)
        : LooksLikeNumber(text) && text.IndexOfAny(Signs, 1) < 0 ? new Cost(NumberKind.Parse(from, name, text) ?? 1)
        : Cost.Parse(text);

    public override JsonNode Write(Cost value) => value.Terms is null ? value.Permits : value.ToString();

    public override string Show(Cost value) => value.ToString();

    public override void Check(string path, string name, Cost value, Action<string, string> add)
    {
        if (value.Permits is < 0 or > Limits.MaxPermits)
        {
            add(path, $"the cost is {value.Permits}; use 0 to {Limits.MaxPermits}, or an attribute's name");
        }

        foreach (var (factor, attribute) in value.Terms ?? [])
        {
            if (factor is < 0 or > Limits.MaxPermits)
            {
                add(path, $"the factor of the cost attribute '{ShownText.Of(attribute)}' is {factor}; use 0 to {Limits.MaxPermits}");
            }
            else if (AttributeName.FaultOf(attribute) is { } fault)
            {
                add(path, $"the cost attribute '{ShownText.Of(attribute)}' {fault}");
            }
            else if (attribute.IndexOfAny(Signs) >= 0 || attribute != attribute.Trim())
            {
                add(path, $"the cost has the part '{ShownText.Of(attribute)}'; use a number, an attribute's name, or a number * an attribute's name");
            }
            else if (LooksLikeNumber(attribute))
            {
                // In a file, such a name could not be distinguished from a number.
                add(path, $"the cost attribute '{attribute}' looks like a number; start it with a letter");
            }
        }
    }

    public override void Pack(Cost value, PackWriter to)
    {
        to.Add(value.Permits);
        to.Add(value.Terms?.Count ?? 0);
        foreach (var (factor, attribute) in value.Terms ?? [])
        {
            to.Add(factor);
            to.Add(attribute);
        }
    }

    public override Cost Unpack(PackReader from, Cost standIn)
    {
        if (!from.TryNumber(out var permits))
        {
            return standIn;
        }

        var terms = new CostTerm[from.Count()];
        for (var i = 0; i < terms.Length; i++)
        {
            terms[i] = new(from.Number(), from.Text());
        }

        return new(permits, terms.Length == 0 ? null : [.. terms]);
    }

    public override JsonObject Schema() => new()
    {
        ["oneOf"] = new JsonArray(
            new JsonObject { ["type"] = "integer", ["format"] = "int64", ["minimum"] = 0, ["maximum"] = Limits.MaxPermits },
            new JsonObject { ["type"] = "string" }),
    };

    private static bool LooksLikeNumber(string text) => text.Length > 0 && (char.IsAsciiDigit(text[0]) || text[0] is '+' or '-' or '.');
}
