using Throttle.Core.Fields;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Tests.Cli.Surface;

/// <summary>Lists the fields of rule files and overrides, with their values, ranges and defaults.</summary>
internal static class RuleSurface
{
    public static IEnumerable<string> Read() =>
    [
        .. new SchemaLines(isInput: true).Of("file", RuleFields.FileSchema()),
        .. new SchemaLines(isInput: true).Of("override", OverrideFields.Schema()),
        .. Defaults("file.rules[]", RuleFields.Describe()),
        .. Algorithms.All.SelectMany(algorithm => Defaults(algorithm.Name, algorithm.Describe())),
    ];

    private static IEnumerable<string> Defaults(string path, IEnumerable<FieldDescription> fields) =>
        fields.Where(field => field.Default is { Length: > 0 }).Select(field => $"{path}.{field.Name} default {field.Default}");
}
