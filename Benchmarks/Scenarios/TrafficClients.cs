using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Client;
using Throttle.Core;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>The part of <see cref="Traffic"/> that comes over HTTP and from an Orleans client.</summary>
internal sealed class TrafficClients(Session session)
{
    private const string Body = $$$"""{"attributes":{"t":"{{{Workload.Api}}}","user":"{{{ClosedLoop.Key}}}"}}""";

    private readonly ResultTable _table = session.AddTable(
        "Server", "API, warm: HTTP", "API, warm: `IThrottle`", "Holds on one key, each settled");

    public async Task AddAsync(string name, TrafficTarget target)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(orleans => orleans.UseLocalhostClustering(target.Server.GatewayPort, "throttle", "throttle"));
        builder.Services.AddThrottleClient();
        using var client = builder.Build();
        await client.StartAsync();
        var throttle = client.Services.GetRequiredService<IThrottle>();
        int[] processes = [.. target.Server.Processes];
        Contender[] contenders =
        [
            new("", processes, time => PostAsync(target, time)),
            Loops.ByCallers("", 100, _ => AcquireAsync(throttle, target.NextKey(Workload.Warm)), processes),
            Loops.ByCallers("", 50, _ => HoldAsync(throttle), processes),
        ];
        List<string> cells = [name];
        foreach (var contender in contenders)
        {
            await contender.MeasureAsync(session.Effort.Scale(seconds: 8));
            var rates = await session.MeasureAsync([contender]);
            cells.Add($"{Spread.Of(rates[0]).Median:N0}");
        }

        session.AddRow(_table, [.. cells]);
        await client.StopAsync();
    }

    private static async Task<Measured> PostAsync(TrafficTarget target, TimeSpan time)
    {
        var (rate, _) = await target.RunAsync(Workload.Warm, time, ClosedLoop.Http(target.Server.HttpPort, Body));
        return new(rate * time.TotalSeconds, time.TotalSeconds);
    }

    private static async ValueTask<int> AcquireAsync(IThrottle throttle, long key)
    {
        var decision = await throttle.AcquireAsync([("t", Workload.Api), ("user", $"{key:D12}")]);
        return decision.Rules.All(rule => rule.Error is null) ? 1 : 0;
    }

    private static async ValueTask<int> HoldAsync(IThrottle throttle)
    {
        var id = new RequestId($"{Guid.NewGuid()}") { IsHold = true };
        var held = await throttle.AcquireAsync(new ThrottleRequest([("t", "hold"), ("user", "busy")], 10) { Id = id });
        return held is { Error: null, Hold: { } hold } && (await throttle.SettleAsync(hold, 7))[0].Settlement is not null ? 1 : 0;
    }
}
