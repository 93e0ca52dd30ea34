using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Orleans.TestingHost;

namespace Throttle.Testing;

/// <summary>Passes a kit to the hosts of a <see cref="TestCluster"/>, which creates its configurators by name and gives them only texts.</summary>
internal sealed class KitConfigurator : ISiloConfigurator, IClientBuilderConfigurator
{
    private const string Setting = "ThrottleTestKit";

    // A kit lives as long as a builder or a cluster has its id.
    private static readonly ConditionalWeakTable<string, ThrottleTestKit> Kits = [];

    public static void AddTo(TestClusterBuilder builder, ThrottleTestKit kit)
    {
        var id = Guid.NewGuid().ToString();
        Kits.Add(id, kit);
        builder.Properties[Setting] = id;
        builder.AddSiloBuilderConfigurator<KitConfigurator>().AddClientBuilderConfigurator<KitConfigurator>();
    }

    public void Configure(ISiloBuilder siloBuilder) => Find(siloBuilder.Configuration).AddTo(siloBuilder);

    public void Configure(IConfiguration configuration, IClientBuilder clientBuilder) => Find(configuration).AddTo(clientBuilder.Services);

    private static ThrottleTestKit Find(IConfiguration configuration) => Kits.FirstOrDefault(kit => kit.Key == configuration[Setting]).Value
        ?? throw new InvalidOperationException("AddThrottle needs silos in the process of the test, because they share its clock.");
}
