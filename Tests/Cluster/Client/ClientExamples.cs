using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Client.Connections;
using Throttle.Core;
using Throttle.Core.Certificates;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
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
        // using Microsoft.Extensions.Hosting; using Orleans.Configuration; using Throttle.Client;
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

    public static void AddSilo(HostApplicationBuilder builder)
    {
        // snippet: own silo
        // using Microsoft.Extensions.DependencyInjection; using Microsoft.Extensions.Hosting;
        // using Throttle.Client; using Throttle.Core.Queues; using Throttle.Core.Rules; using Throttle.Grains;
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(); // In production, your clustering.
            silo.AddMemoryGrainStorage(ThrottleProviders.Storage); // In production, AddThrottleRedisStorage.
            silo.AddThrottleGrains(options => options.FirstRules = new([LimitBy.TokenBucket("per-user", 10, "5/s", "user")]));
            silo.Services.AddThrottleClient();
            silo.Services.AddScoped<IWorkProcessor, Mailer>(); // Only for queued work.
        });

        // end snippet
    }

    public static async Task<(Decision Waited, Decision Blocked)> WaitAndBlockAsync(IClusterClient client)
    {
        // snippet: wait and block
        // using Microsoft.Extensions.DependencyInjection; using Throttle.Client; using Throttle.Core.Limiters; using Throttle.Core.Rules;
        var bucket = client.GetTokenBucket("per-client", "42");
        var waited = await bucket.DecideAsync(20, maxWait: TimeSpan.FromSeconds(5));

        var rules = client.ServiceProvider.GetRequiredService<IRules>();
        await rules.SetOverrideAsync(new("per-client", "42", new BlockSpec(), new EditNote("support", "Unpaid invoice")));
        var blocked = await bucket.DecideAsync();

        // end snippet
        return (waited, blocked);
    }

    public static async Task<bool> ReturnAndLeaseAsync(IClusterClient client, Func<Task> export, CancellationToken cancellationToken)
    {
        // snippet: return and lease
        // using Throttle.Client; using Throttle.Core;
        var bucket = client.GetTokenBucket("per-client", "42");
        var decision = await bucket.DecideAsync(5, plan: "pro", cancellationToken: cancellationToken);
        var isReturned = await bucket.ReturnAsync(decision); // The work did not take place.

        var request = new ThrottleRequest { MaxWait = TimeSpan.FromSeconds(5) };
        await using var lease = await client.GetTokenBucket("exports", "42").LeaseAsync(request);
        if (lease.IsAllowed)
        {
            await export();
        }

        // end snippet
        return isReturned && lease.IsAllowed;
    }

    public static async Task RetryDeadLettersAsync(IClusterClient client)
    {
        // snippet: dead letters
        // using Microsoft.Extensions.DependencyInjection; using Throttle.Core.Queues;
        var queues = client.ServiceProvider.GetRequiredService<IWorkQueues>();
        await queues.RetryDeadLettersAsync("mail");

        // end snippet
    }

    public static async Task SetDeliveryAsync(IClusterClient client)
    {
        // snippet: queue rule in code
        // using Throttle.Client; using Throttle.Core.Limiters; using Throttle.Core.Rules;
        await client.GetRules().SetAsync(new Rule
        {
            Id = "mail",
            OnlyByName = true,
            Key = ["user"],
            Limit = new QueueSpec(100, Rate.Parse("10/s"), MaxAgeTicks: TimeSpan.FromHours(1).Ticks),
            Deliver = new() { Timeout = TimeSpan.FromSeconds(10), Attempts = 5, Backoff = TimeSpan.FromSeconds(1) },
        });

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

    public static async Task<(Decision Decision, WorkReply Queued)> AskThreeGrainsAsync(IClusterClient client)
    {
        // snippet: three grains
        // using Throttle.Client; using Throttle.Core.Rules;
        // RuleGrain holds the versioned rules, which every silo caches.
        await client.GetRules().SetAsync(LimitBy.TokenBucket("per-client", capacity: 20, refill: "10/s", "client"));
        await client.GetRules().SetAsync(LimitBy.Queue("mail", capacity: 100, drain: "1/s", "client") with
        {
            OnlyByName = true,
            Deliver = new() { Url = "http://127.0.0.1:9000/hook" }, // A server posts the work there, and so does AddThrottleWebhooks.
        });

        // TokenBucketGrain owns one client's bucket, and refills it lazily.
        var decision = await client.GetTokenBucket("per-client", "42").DecideAsync();

        // LeakyBucketGrain queues one client's work, and drains it on a grain timer.
        var queued = await client.GetLeakyBucket("mail", "42").EnqueueAsync("job-1", "hello");

        // end snippet
        return (decision, queued);
    }
}
