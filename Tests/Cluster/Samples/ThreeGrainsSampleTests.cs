namespace Throttle.Tests.Cluster.Samples;

/// <summary>The application of docs/orleans.md prints what the page shows.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ThreeGrainsSampleTests
{
    [RedisFact]
    public async Task Shop_OnRedis_AnswersAsTheManualShows()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var sample = await SampleProcess.StartAsync(
            "ThreeGrains",
            $"--redis={redis.ConnectionString}",
            "--Orleans:Endpoints:AdvertisedIPAddress=127.0.0.1",
            $"--Orleans:Endpoints:SiloPort={FreePorts.Take()}",
            $"--Orleans:Endpoints:GatewayPort={FreePorts.Take()}");

        var printed = string.Concat(
            await SendAsync(sample, HttpMethod.Post, "/orders/ada/1"),
            await SendAsync(sample, HttpMethod.Post, "/orders/ada/2"),
            await SendAsync(sample, HttpMethod.Post, "/orders/ada/3"),
            await SendAsync(sample, HttpMethod.Put, "/limit/10"),
            await SendAsync(sample, HttpMethod.Post, "/orders/bob/4"));

        Assert.Contains($"```text\n{printed}```", Document.Read("docs/orleans.md"), StringComparison.Ordinal);
        await sample.WaitForLineAsync("Mail to ada: Thanks for order 1");
    }

    private static async Task<string> SendAsync(SampleProcess sample, HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, path);
        using var response = await sample.Client.SendAsync(request);
        return await response.Content.ReadAsStringAsync();
    }
}
