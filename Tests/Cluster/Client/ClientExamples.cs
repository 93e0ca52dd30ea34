using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Client.Connections;
using Throttle.Core.Certificates;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Client;

/// <summary>The documents' examples of a cluster and its clients.</summary>
internal static class ClientExamples
{
    public static void AddClient(HostApplicationBuilder builder)
    {
        // snippet: cluster client
        // using Orleans.Configuration; using Throttle.Client;
        builder.UseOrleansClient(orleans => orleans
            .UseRedisClustering("10.0.0.5:6379")
            .Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("throttle", "throttle")));
        builder.Services.AddThrottleClient();

        // end snippet
    }

    public static void AddEncryptedClient(HostApplicationBuilder builder)
    {
        // snippet: cluster client certificate
        builder.UseOrleansClient(orleans => orleans
            .UseRedisClustering("10.0.0.5:6379")
            .UseCertificate(new CertificateFiles("client.pem", "client-key.pem", authorities: "ca.pem")));
        builder.Services.AddThrottleClient();

        // end snippet
    }

    public static void DetectLosses(ISiloBuilder silo)
    {
        // snippet: cluster loss
        // using Orleans.Configuration; using Throttle.Grains;
        silo.Configure<ClusterMembershipOptions>(membership => membership.DetectLossesWithin(TimeSpan.FromSeconds(15)));

        // end snippet
    }

    public static void AddSilo(ISiloBuilder silo)
    {
        // snippet: own silo
        // using Throttle.Client; using Throttle.Core.Rules; using Throttle.Grains;
        silo.AddMemoryGrainStorage(ThrottleProviders.Storage); // In production, a durable provider.
        silo.AddThrottleGrains(options => options.FirstRules = new([LimitBy.TokenBucket("per-user", 10, "5/s", "user")]));
        silo.Services.AddThrottleClient();

        // end snippet
    }

    public static async Task SetPlansAsync(IClusterClient client)
    {
        // snippet: rule with plans
        // using Throttle.Client; using Throttle.Core.Limiters; using Throttle.Core.Rules;
        await client.GetRules().SetAsync(LimitBy.TokenBucket("words", 1_000, "1000/h", "user") with
        {
            Cost = Cost.Of("words"),
            Plans = new("plan", [new("pro", new TokenBucketSpec(50_000, Rate.Parse("50000/h"))), new("banned", new BlockSpec())]),
        });

        // end snippet
    }

    public static async Task<(BucketReply Reply, WorkReply Queued)> AskThreeGrainsAsync(IClusterClient client)
    {
        // snippet: three grains
        // using Throttle.Client; using Throttle.Core.Rules;
        // RuleGrain holds the versioned rules, which every silo caches.
        await client.GetRules().SetAsync(LimitBy.TokenBucket("per-client", capacity: 20, refill: "10/s", "client"));
        await client.GetRules().SetAsync(LimitBy.Queue("mail", capacity: 100, drain: "1/s", "client"));

        // TokenBucketGrain owns one client's bucket, and refills it lazily.
        var reply = await client.GetTokenBucket("per-client", "42").AcquireAsync();

        // LeakyBucketGrain queues one client's work, and drains it on a grain timer.
        var queued = await client.GetLeakyBucket("mail", "42").EnqueueAsync("job-1", "hello");

        // end snippet
        return (reply, queued);
    }
}
