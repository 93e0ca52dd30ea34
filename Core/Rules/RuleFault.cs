using System.Text.Json.Serialization;

namespace Throttle.Core.Rules;

/// <summary>One fault in a set of rules.</summary>
/// <param name="Path">The field, such as <c>rules[2].limit.capacity</c>; empty for the whole set.</param>
/// <param name="Message">One sentence that names the fault, the value and the allowed range.</param>
/// <param name="Line">The line in the file, from 1; 0 when there is no file.</param>
public sealed record RuleFault(string Path, string Message, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Line = 0)
{
    /// <summary><c>line 12: rules[2].limit.capacity: Rule 'x': capacity is 0; use …</c></summary>
    public override string ToString()
    {
        var text = Path.Length == 0 ? Message : $"{Path}: {Message}";
        return Line > 0 ? $"line {Line}: {text}" : text;
    }
}
