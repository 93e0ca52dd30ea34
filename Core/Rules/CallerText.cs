using System.Diagnostics.CodeAnalysis;
using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>The one text that travels with a call to its bucket: the caller's plan or name in a group, and its billing cycle if the rule has one.</summary>
/// <remarks>With a cycle, it is a mark, the day as one character, the zone, and then another mark and the plan if that is known.</remarks>
internal static class CallerText
{
    private const char Mark = '\u001f';
    private const char NoDay = '@';

    /// <summary>Joins both parts. Without a cycle, the text is the plan itself, unless that could be mistaken for a cycle.</summary>
    public static string? Of(string? plan, BillingCycle? cycle) => cycle is null && !HasCycle(plan)
        ? plan
        : $"{Mark}{(char)(NoDay + (cycle?.Day ?? 0))}{cycle?.Zone?.Id}{(plan is null ? "" : Mark + plan)}";

    public static bool HasCycle([NotNullWhen(true)] string? caller) => caller is [Mark, >= NoDay and <= (char)(NoDay + BillingCycle.LastDay), ..];

    /// <summary>Returns the value that chooses the limit; null if the caller does not know it.</summary>
    public static string? PlanOf(string? caller) => !HasCycle(caller) ? caller : caller.IndexOf(Mark, 2) is > 0 and var end ? caller[(end + 1)..] : null;

    /// <summary>Returns the cycle; null if the text has none.</summary>
    public static BillingCycle? CycleOf(string? caller)
    {
        if (!HasCycle(caller))
        {
            return null;
        }

        var zone = caller.IndexOf(Mark, 2) is > 0 and var end ? caller[2..end] : caller[2..];
        return new(caller[1] - NoDay, zone.Length == 0 ? null : BillingCycle.FindZone(zone));
    }
}
