using System.Text.Json;
using Throttle.Core;

namespace Throttle.Server.Access;

/// <summary>Describes why a token file cannot be read. It quotes no value, because a token may have been pasted into any field.</summary>
internal static class TokenFileFault
{
    private const string Token = "an object with name, scopes and hash, and optionally rules and until";

    /// <summary>Names the field, its line and its allowed values. The serializer's own message names .NET types.</summary>
    public static string Describe(string text, JsonException fault)
    {
        try
        {
            JsonDocument.Parse(text, new() { AllowDuplicateProperties = false }).Dispose();
        }
        catch (Exception syntax) when (syntax is JsonException or InvalidOperationException)
        {
            return syntax.Message;
        }

        var path = (fault.Path ?? "").TrimStart('$', '.');
        var allowed = path.Split('.', '[') switch
        {
            ["tokens", _, "scopes"] => "one text with ask, refund, read, edit or admin, such as \"ask, read\"",
            ["tokens", _, "until"] => "one instant, such as \"2026-01-01T18:00:00Z\"",
            ["tokens", _, "rules", ..] => "one list of rule ids, such as [\"shop-*\"]",
            ["tokens", _, "name" or "hash"] => "one text in quotes",
            ["tokens", _, ..] => Token,
            _ => "an object whose only field is the list \"tokens\"",
        };
        var field = path.Length == 0 ? "the content" : ShownText.Of(path);
        return $"{field} in line {fault.LineNumber + 1} is not valid; use {allowed}.";
    }
}
