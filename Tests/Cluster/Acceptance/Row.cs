using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>One promise, which every way in must keep.</summary>
/// <param name="Name">The subject, a colon, and the promise. The subject of a rule's field is the name of that field.</param>
/// <param name="Rules">The rules in YAML. A way in that names its rules asks <see cref="FirstRule"/> and <see cref="SecondRule"/>.</param>
/// <param name="PlayAsync">Sends callers, and asserts who has reached the handler.</param>
/// <param name="Needs">The row applies to the columns that have all of these abilities.</param>
internal sealed record Row(string Name, string[] Rules, Func<Scene, Task> PlayAsync, params Ability[] Needs)
{
    public const string FirstRule = "api";
    public const string SecondRule = "second";

    public string Subject => Name.Split(':')[0];

    /// <summary>Reads the fields of a rule, as they stand between braces in a rule file.</summary>
    public static Rule ReadRule(string fields) => RuleFileReader.ReadRule($"{{ {fields} }}");
}
