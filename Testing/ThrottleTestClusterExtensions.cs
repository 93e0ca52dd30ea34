using Throttle.Core.Rules;
using Throttle.Testing;

namespace Orleans.TestingHost;

/// <summary>Adds Throttle to Orleans' test clusters.</summary>
public static class ThrottleTestClusterExtensions
{
    /// <summary>
    /// Adds Throttle's grains, a storage and the <c>[Throttle]</c> filter to every silo, and <c>IThrottle</c> and a fake clock to the silos and the
    /// client. Call it once for a builder. The application's own silo configuration may add Throttle as well.
    /// </summary>
    /// <param name="builder">The builder of the cluster.</param>
    /// <param name="rules">The first rules. Without any, the application's own first rules apply.</param>
    /// <returns>The clock and the delivered work.</returns>
    /// <exception cref="InvalidRulesException">A rule is invalid.</exception>
    public static ThrottleTestKit AddThrottle(this InProcessTestClusterBuilder builder, params IEnumerable<Rule> rules)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var kit = new ThrottleTestKit(new(rules));
        builder.ConfigureSilo((_, silo) => kit.AddTo(silo)).ConfigureClient(client => kit.AddTo(client.Services));
        return kit;
    }

    /// <inheritdoc cref="AddThrottle(InProcessTestClusterBuilder, IEnumerable{Rule})"/>
    public static ThrottleTestKit AddThrottle(this TestClusterBuilder builder, params IEnumerable<Rule> rules)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var kit = new ThrottleTestKit(new(rules));
        KitConfigurator.AddTo(builder, kit);
        return kit;
    }
}
