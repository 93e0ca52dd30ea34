// An Orleans application on Redis that uses all three grains. Start Redis, and then:
//
//   dotnet run --project samples/ThreeGrains -- --redis localhost:6379
//   for i in 1 2 3; do curl -X POST http://localhost:5000/orders/ada/$i; done
// snippet: shop program
using Orleans.Configuration;
using Shop;
using Throttle.Client;
using Throttle.Core.Queues;
using Throttle.Core.Rules;

var builder = WebApplication.CreateBuilder(args);
var redis = builder.Configuration["redis"] ?? "localhost:6379";
builder.UseOrleans(silo =>
{
    silo.Configure<ClusterOptions>(cluster => cluster.ClusterId = cluster.ServiceId = "shop");
    silo.UseThrottleRedisClustering(redis); // Or your own clustering.

    // Add these calls to a silo that you already have.
    silo.AddThrottleRedisStorage(redis);
    silo.Services.AddThrottleSiloRules(
        LimitBy.TokenBucket("orders", capacity: 2, refill: "1/h", key: "user"),
        LimitBy.Queue("mail", capacity: 100, drain: "1/s", key: "user") with { OnlyByName = true });
    silo.Services.AddThrottleClient();
    silo.Services.AddScoped<IWorkProcessor, Mailer>();
});

var app = builder.Build();
app.MapPost("/orders/{user}/{id}", async (string user, string id, IGrainFactory grains) =>
{
    // TokenBucketGrain decides whether this user may order.
    var decision = await grains.GetTokenBucket("orders", user).DecideAsync();
    if (!decision.IsAllowed)
    {
        return Results.Text("Too many orders.\n", statusCode: 429);
    }

    // LeakyBucketGrain hands this user's mail to the Mailer, one a second.
    var mail = await grains.GetLeakyBucket("mail", user).EnqueueAsync(id, $"Thanks for order {id}");
    return Results.Text($"{decision.Remaining} left. Mail: {mail.Outcome}\n");
});

// RuleGrain changes a rule on every silo. In production, put this behind your login.
app.MapPut("/limit/{capacity}", async (int capacity, IGrainFactory grains) =>
{
    await grains.GetRules().SetAsync(LimitBy.TokenBucket("orders", capacity, refill: "1/h", key: "user"));
    return "Changed.\n";
});
await app.RunAsync();
// end snippet
