using Throttle.Grains;

namespace Orleans.Hosting;

/// <summary>Adds Throttle's grains to a silo, without a <c>using</c> directive.</summary>
/// <remarks>The method is generic, so that a call is not ambiguous if a program also imports <see cref="ThrottleSiloBuilderExtensions"/>.</remarks>
public static class ThrottleGrainsHostingExtensions
{
    /// <inheritdoc cref="ThrottleSiloBuilderExtensions.AddThrottleGrains(ISiloBuilder, Action{BucketGrainOptions})"/>
    public static ISiloBuilder AddThrottleGrains<TBuilder>(this TBuilder silo, Action<BucketGrainOptions>? configure = null)
        where TBuilder : ISiloBuilder => ThrottleSiloBuilderExtensions.AddThrottleGrains(silo, configure);
}
