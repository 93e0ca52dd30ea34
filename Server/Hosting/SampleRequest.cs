using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Server.Hosting;

/// <summary>Builds an example request that matches one of the rules in force.</summary>
public static class SampleRequest
{
    private const string DefaultBody = """{"attributes":{"user":"42","path":"/api/x"}}""";

    /// <summary>Returns a body for <c>POST /v1/acquire</c>. It matches the first rule for which an example can be built.</summary>
    public static string For(RuleSet rules)
    {
        foreach (var rule in rules.Rules)
        {
            var attributes = AttributesFor(rule);
            if (rule.Mode != RuleMode.Off && rules.Explain(attributes).Any(e => e.Matches && e.Rule.Equals(rule)))
            {
                return Body(attributes);
            }
        }

        return DefaultBody;
    }

    private static Attributes AttributesFor(Rule rule)
    {
        var items = new List<(string Name, string Value)>();
        foreach (var condition in rule.Match.Where(condition => condition.Kind == ConditionKind.Matches))
        {
            Add(items, condition.Attribute, Example(condition.Attribute, condition.Patterns[0]));
        }

        foreach (var condition in rule.Match.Where(condition => condition.Kind == ConditionKind.Present))
        {
            Add(items, condition.Attribute, ExampleOf(condition.Attribute));
        }

        foreach (var part in rule.Key)
        {
            Add(items, part.Attribute, ExampleOf(part.Attribute));
        }

        foreach (var term in rule.Cost.Terms ?? [])
        {
            Add(items, term.Attribute, "1");
        }

        return AttributesBuilder.Create(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(items));
    }

    private static void Add(List<(string Name, string Value)> items, string name, string value)
    {
        if (!items.Exists(item => string.Equals(item.Name, name, StringComparison.Ordinal)))
        {
            items.Add((name, value));
        }
    }

    private static string ExampleOf(string attribute) => AddressText.IsAddressAttribute(attribute) ? "192.0.2.7" : "42";

    /// <summary>Returns a text that the pattern matches: each wildcard becomes an x, and a CIDR block becomes its address.</summary>
    private static string Example(string attribute, string pattern)
    {
        var slash = pattern.IndexOf('/');
        return slash > 0 && System.Net.IPNetwork.TryParse(pattern, out _)
            ? pattern[..slash]
            : GlobParser.ExampleOf(pattern, Spelling.IsPath(attribute));
    }

    /// <summary>Returns JSON that can be written between single quotes in a shell.</summary>
    private static string Body(Attributes attributes)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            writer.WriteStartObject();
            writer.WriteStartObject("attributes"u8);
            foreach (var (name, value) in attributes)
            {
                writer.WriteString(name, value);
            }

            writer.WriteEndObject();
            writer.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.GetBuffer(), 0, (int)buffer.Length).Replace("'", "\\u0027", StringComparison.Ordinal);
    }
}
