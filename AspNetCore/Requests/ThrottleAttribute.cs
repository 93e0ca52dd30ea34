using Microsoft.AspNetCore.Mvc.ApplicationModels;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// This endpoint or hub method asks the named rules, whatever their conditions, and no other. A key attribute that a request lacks counts as empty.
/// Needs <see cref="ThrottleApplication.AddThrottleMiddleware"/>; the endpoint asks by itself where the middleware did not know of it.
/// </summary>
/// <remarks>
/// If a rule does not exist, the application does not start; with the rules of a cluster it logs a warning, and requests to the endpoint fail. So
/// no limit is lost unnoticed. Grains need the attribute of the same name in <c>Throttle.Client.Filters</c>.
/// </remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class ThrottleAttribute : Attribute, IThrottleMetadata, IControllerModelConvention, IActionModelConvention
{
    /// <summary>Names one rule.</summary>
    /// <param name="rule">The id of the rule.</param>
    public ThrottleAttribute(string rule)
        : this(rule, [])
    {
    }

    /// <summary>Names several rules, which are asked in this order. If one refuses, the others get their permits back.</summary>
    /// <param name="rule">The id of the first rule.</param>
    /// <param name="others">The ids of the other rules.</param>
    public ThrottleAttribute(string rule, params string[] others)
    {
        ArgumentNullException.ThrowIfNull(others);
        (Rule, Others) = (rule, [.. others]);
        if (Others.Prepend(rule).Any(string.IsNullOrEmpty))
        {
            throw new ArgumentException("The rule is empty; use a rule's id.", nameof(rule));
        }
    }

    /// <summary>The id of the first rule.</summary>
    public string Rule { get; }

    /// <summary>The ids of the other rules.</summary>
    public IReadOnlyList<string> Others { get; }

    /// <summary>Whether the rules that match are asked, too, before the named ones; false by default. A blocked address then stays blocked.</summary>
    public bool KeepMatching { get; init; }

    /// <summary>The builder on which <c>RequireThrottle</c> was called; null for an attribute in the code.</summary>
    internal object? Builder { get; init; }

    /// <inheritdoc cref="NamedRules.Of(IThrottleMetadata)"/>
    internal string?[] Asks => field ??= KeepMatching ? [null, Rule, .. Others] : [Rule, .. Others];

    // MVC calls these even if the application has registered nothing of Throttle, so they are the last chance to warn.
    void IControllerModelConvention.Apply(ControllerModel controller) => controller.Filters.Add(new UnregisteredWarning(Rule));

    void IActionModelConvention.Apply(ActionModel action) => action.Filters.Add(new UnregisteredWarning(Rule));
}
