using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Core.Queues;

namespace Throttle.Tests.Cluster.Client;

/// <summary>The examples of the README and of the page on Orleans run against the silo of that page, with only its ports changed.</summary>
public sealed class OwnSiloExampleTests
{
    [Fact]
    public async Task Examples_InTheDocumentedSilo_Run()
    {
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = Environments.Development });
        builder.Logging.ClearProviders();
        ClientExamples.AddSilo(builder);
        var port = FreePorts.Take();
        builder.Services.Configure<EndpointOptions>(endpoints => (endpoints.SiloPort, endpoints.GatewayPort) = (port, 0))
            .Configure<DevelopmentClusterMembershipOptions>(cluster => cluster.PrimarySiloEndpoint = new(IPAddress.Loopback, port))
            .AddThrottleClient();
        using var host = builder.Build();
        await host.StartAsync();
        try
        {
            var (client, queues) = (host.Services.GetRequiredService<IClusterClient>(), host.Services.GetRequiredService<IWorkQueues>());

            var (reply, queued) = await ClientExamples.AskThreeGrainsAsync(client);
            var (waited, blocked) = await ClientExamples.WaitAndBlockAsync(client);
            await Eventually.IsTrueAsync(async () => await queues.InspectAsync("mail", "42") is { Length: 0, Failed: 0 }, "the mail is sent");
            await ClientExamples.SetPlansAsync(client);
            await ClientExamples.SetDeliveryAsync(client);
            await ClientExamples.RetryDeadLettersAsync(client);

            Assert.Equal((true, true, true, TimeSpan.Zero, false), (reply.IsAllowed, queued.IsAccepted, waited.IsAllowed, waited.Delay, blocked.IsAllowed));
        }
        finally
        {
            await host.StopAsync();
        }
    }
}
