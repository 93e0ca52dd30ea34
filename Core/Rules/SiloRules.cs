namespace Throttle.Core.Rules;

/// <summary>The source of an own silo's rules. The packages that read rules and the one with the grains do not reference one another.</summary>
internal static class SiloRules
{
    /// <summary>The key under which the source is registered as <see cref="IRules"/>.</summary>
    public const string ServiceKey = "throttle-silo-rules";
}
