using System.Globalization;
using System.Text;
using Throttle.Core.Fields;
using Throttle.Core.Rules;

namespace Throttle.Server.RuleFiles;

/// <summary>Reads rule files in YAML, and in JSON, which is also valid YAML. Safe for concurrent use.</summary>
/// <remarks>
/// Optional fields and their defaults are: <c>match</c> (every request), <c>key</c> (one bucket), <c>cost</c> (1), <c>mode</c> (enforce),
/// <c>on-error</c> (allow), <c>on-change</c> (carry-over), <c>durability</c> (auto), <c>across-regions</c> (false), <c>instead-of</c> (none), and in
/// the limit <c>time-zone</c> (UTC), <c>week-start</c> (monday), <c>reservations</c> (0) and <c>grace</c> (a tenth of the interval). All other fields
/// are required, and unknown fields are errors.
/// </remarks>
public static class RuleFileReader
{
    /// <summary>The largest text that can be read, in bytes of UTF-8: 16 MiB.</summary>
    public const int MaxBytes = 16 * 1024 * 1024;

    /// <summary>Reads a whole file. The returned rules are in order, and valid as a set.</summary>
    /// <param name="text">The file's text, at most <see cref="MaxBytes"/>.</param>
    /// <exception cref="InvalidRulesException">The text has faults. The exception lists all of them with their lines.</exception>
    public static IReadOnlyList<Rule> Read(string text)
    {
        var faults = new FieldFaults();
        var rules = RuleFields.ReadFile(Parse(text), faults);
        ThrowIfAny(faults, RuleValidator.Validate(rules));
        return rules;
    }

    /// <summary>Reads a single rule, in the same form as below <c>rules:</c>. Whether it fits to others is not checked.</summary>
    /// <param name="text">The rule as YAML or JSON.</param>
    /// <param name="id">The required id, which the text may leave out. With null, the text must contain the id.</param>
    /// <exception cref="InvalidRulesException">The text has faults. The exception lists all of them, with paths that start at
    /// <c>rules[0]</c>.</exception>
    public static Rule ReadRule(string text, string? id = null)
    {
        var faults = new FieldFaults();
        var rule = RuleFields.Read(Parse(text), "rules[0]", faults, id);
        ThrowIfAny(faults, RuleValidator.ValidateAlone(rule));
        return rule;
    }

    /// <summary>Reads the fields of an override as YAML or JSON. Whether they fit to the rule is not checked.</summary>
    /// <param name="text">The fields <c>limit</c>, <c>until</c> and <c>reason</c>.</param>
    /// <param name="rule">The id of the rule.</param>
    /// <param name="key">The key or the pattern.</param>
    /// <param name="author">Who sets the override.</param>
    /// <param name="algorithm">The algorithm of a limit that does not name one; null if it must.</param>
    /// <exception cref="InvalidRulesException">The text has faults. The exception lists all of them.</exception>
    public static KeyOverride ReadOverride(string text, string rule, string key, string author, string? algorithm = null)
    {
        var faults = new FieldFaults();
        var value = OverrideFields.Read(Parse(text), rule, key, author, faults, algorithm);
        ThrowIfAny(faults, value.Faults());
        return value;
    }

    /// <inheritdoc cref="OverrideFields.ReadFor"/>
    internal static KeyOverride ReadOverrideFor(Rule rule, string text, string key, string author)
    {
        var faults = new FieldFaults();
        var value = OverrideFields.ReadFor(rule, Parse(text), key, author, faults);
        ThrowIfAny(faults, value.Faults());
        return value;
    }

    private static void ThrowIfAny(FieldFaults faults, IReadOnlyList<RuleFault> found)
    {
        faults.AddChecked(found.Select(fault => (fault.Path, fault.Message)));
        if (faults.All.Any())
        {
            throw new InvalidRulesException([.. faults.All.Select(fault => new RuleFault(fault.Path, fault.Message, fault.Line))]);
        }
    }

    private static FieldNode Parse(string text)
    {
        text = Plain(text);
        var node = RuleTree.Parse(text);
        return node is null or FieldScalar { IsNull: true }
            ? throw Fault("The text is empty; a rule file has the fields version and rules.")
            : node;
    }

    /// <summary>Returns the text without a byte order mark.</summary>
    /// <exception cref="InvalidRulesException">The text is too long, or has characters that YAML does not allow.</exception>
    internal static string Plain(string text)
    {
        ArgumentNullException.ThrowIfNull(text);

        // Each character takes at least one byte, so the number of characters is a fast first check.
        if (text.Length > MaxBytes || Encoding.UTF8.GetByteCount(text) > MaxBytes)
        {
            throw Fault($"The text is longer than {MaxBytes} bytes.");
        }

        text = text.StartsWith('\uFEFF') ? text[1..] : text;
        CheckCharacters(text);
        return text;
    }

    private static InvalidRulesException Fault(string message) => new([new RuleFault("", message, 1)]);

    /// <summary>
    /// Refuses control characters that YAML does not allow. YAML's reader stops at the first NUL, which would hide the rest of the text.
    /// </summary>
    private static void CheckCharacters(string text)
    {
        var line = 1;
        foreach (var c in text)
        {
            line += c == '\n' ? 1 : 0;
            if (c < ' ' && c is not ('\t' or '\n' or '\r'))
            {
                throw new InvalidRulesException(
                    [new RuleFault("", string.Create(CultureInfo.InvariantCulture, $"The text contains the control character U+{(int)c:X4}; remove it."), line)]);
            }
        }
    }
}
