using System.Text.Json.Serialization;
using Throttle.Server.Access;

namespace Throttle.Server.Console;

/// <summary>The operator who uses the console.</summary>
/// <param name="Name">The name that the audit log records.</param>
/// <param name="Scopes">The operations that the operator may do.</param>
/// <param name="HasToken">Whether the operator has signed in with a token; false on a server that needs none.</param>
/// <param name="RulesReadOnly">Whether a file is the only source of the rules.</param>
internal sealed record ConsoleSession(
    string Name,
    [property: JsonConverter(typeof(ScopeConverter))] AccessScopes Scopes,
    bool HasToken,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool RulesReadOnly)
{
    /// <summary>The reason why an application shows no recent decisions; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NoActivity { get; init; }
}
