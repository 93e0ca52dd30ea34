using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;
using Throttle.Core.Rules;
using Throttle.Core.Text;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Http;

/// <summary>Reads rules in request bodies as YAML or JSON. The content type decides, or else the beginning of the body.</summary>
internal static class RuleBody
{
    public const string Json = "application/json";
    public const string Yaml = "application/yaml";

    private static readonly string[] YamlTypes = [Yaml, "application/x-yaml", "text/yaml", "text/x-yaml"];

    public static ValueTask<IReadOnlyList<Rule>> ReadSetAsync(HttpContext context) =>
        ReadAsync(context, RuleFileReader.Read);

    /// <summary>Reads a rule. If the request would put it in force, the caller's token must allow everything that the rule affects.</summary>
    public static async ValueTask<Rule> ReadRuleAsync(HttpContext context, string id)
    {
        var rule = await ReadAsync(context, text => RuleFileReader.ReadRule(text, id)).ConfigureAwait(false);
        if (HttpMethods.IsPut(context.Request.Method))
        {
            context.CheckEdit(context.RequestServices.GetRequiredService<IRules>().Current, rule);
        }

        return rule;
    }

    public static ValueTask<KeyOverride> ReadOverrideAsync(HttpContext context, Rule rule, string key, string author) =>
        ReadAsync(context, text => RuleFileReader.ReadOverrideFor(rule, text, key, author));

    /// <summary>Returns the text of a rule file that a caller has sent.</summary>
    /// <exception cref="ApiProblemException">The bytes are not valid text.</exception>
    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return SavedText.Decode(bytes);
        }
        catch (InvalidTextException e)
        {
            throw new ApiProblemException(400, "not-unicode", $"The body has a fault: {e.Message}");
        }
    }

    /// <summary>Whether the caller prefers YAML.</summary>
    public static bool WantsYaml(HttpRequest request)
    {
        if (!MediaTypeHeaderValue.TryParseList(request.Headers.Accept, out var accepted))
        {
            return false;
        }

        var yaml = 0.0;
        var json = 0.0;
        foreach (var type in accepted)
        {
            var quality = type.Quality ?? 1;
            if (YamlTypes.Contains(type.MediaType.ToString(), StringComparer.OrdinalIgnoreCase))
            {
                yaml = Math.Max(yaml, quality);
            }
            else
            {
                json = Math.Max(json, quality);
            }
        }

        return yaml > 0 && yaml >= json;
    }

    private static ValueTask<T> ReadAsync<T>(HttpContext context, Func<string, T> read)
    {
        var isJson = IsJson(context.Request.ContentType);
        return RequestBody.ReadAsync(context, ApiLimits.MaxRulesBodyBytes, bytes =>
        {
            // If the content type does not tell, the text does: a YAML rule file starts with a name.
            var text = Decode(bytes);
            return isJson ?? text.AsSpan().TrimStart(" \t\r\n") is ['{', ..]
                ? RequestBody.ParseJson(Encoding.UTF8.GetBytes(text), json => read(Encoding.UTF8.GetString(AsForm(json))))
                : read(text);
        });
    }

    /// <summary>True for the content type of JSON, false for that of YAML, null for any other, such as the form type that a plain <c>curl -d</c> sends.</summary>
    public static bool? IsJson(string? contentType)
    {
        if (MediaTypeHeaderValue.TryParse(contentType, out var type))
        {
            if (type.MediaType.Equals(Json, StringComparison.OrdinalIgnoreCase))
            {
                return true;
            }

            if (YamlTypes.Contains(type.MediaType.ToString(), StringComparer.OrdinalIgnoreCase))
            {
                return false;
            }
        }

        return null;
    }

    /// <summary>
    /// Converts the JSON of <c>GET /v1/rules</c> to the form of a rule file, so that callers can edit the answer and send it back. The
    /// version of the rule set becomes that of the file format, 1, and the nodes and the warnings are removed. Spaces replace the removed
    /// text, so that errors show the correct position.
    /// </summary>
    private static ReadOnlySpan<byte> AsForm(ReadOnlySpan<byte> utf8)
    {
        byte[]? edited = null;
        var reader = new Utf8JsonReader(utf8);
        while (reader.Read())
        {
            if (reader.TokenType != JsonTokenType.PropertyName || reader.CurrentDepth != 1)
            {
                continue;
            }

            if (reader.ValueTextEquals("version"u8))
            {
                reader.Read();
                if (reader.TokenType == JsonTokenType.Number && reader.TryGetUInt64(out _))
                {
                    var digits = (edited ??= utf8.ToArray()).AsSpan((int)reader.TokenStartIndex, reader.ValueSpan.Length);
                    digits.Fill((byte)' ');
                    digits[0] = (byte)'1';
                }
            }
            else if (reader.ValueTextEquals("nodes"u8) || reader.ValueTextEquals("warnings"u8))
            {
                var start = (int)reader.TokenStartIndex;
                reader.Skip();
                Blank(edited ??= utf8.ToArray(), start, (int)reader.BytesConsumed);
            }
        }

        return edited ?? utf8;
    }

    /// <summary>Replaces a member with spaces, and also the comma after it, or before it if it is the last member. Line breaks stay.</summary>
    private static void Blank(Span<byte> json, int start, int end)
    {
        var after = end + Math.Max(0, json[end..].IndexOfAnyExcept(" \t\r\n"u8));
        if (json[after] == (byte)',')
        {
            end = after + 1;
        }
        else if (json[..start].LastIndexOfAnyExcept(" \t\r\n"u8) is >= 0 and var before && json[before] == (byte)',')
        {
            start = before;
        }

        foreach (ref var c in json[start..end])
        {
            c = c is (byte)'\r' or (byte)'\n' ? c : (byte)' ';
        }
    }
}
