using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.Regions;
using Throttle.Server.RuleFiles;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Regions;

/// <summary>An application that has only the packages, as the peer of a server.</summary>
public sealed class ApplicationRegionTests
{
    private const string Token = "a-token-for-the-peers";
    private static readonly Rule Shared = LimitBy.TokenBucket("shared", 10, "1/h", "user") with { AcrossRegions = true };

    [Fact]
    public async Task ApplicationAndServer_ShareABucket()
    {
        WebApplication? started = null;
        await using var server = await TestNode.StartAsync(RuleFileWriter.Write([Shared]), server =>
        {
            var region = server.Get<RegionOptions>();
            (region.Name, region.Token, region.Peers) = ("us", Token, ["http://localhost"]);
            region.CreateHandler = () => new LateHandler(() => started?.GetTestServer().CreateHandler() ?? throw new HttpRequestException("Not started."));
        });
        await using var app = Build(Token, $"{server.Client.BaseAddress}");
        await app.StartAsync();
        started = app;
        var (here, there) = (app.Services.GetRequiredService<IThrottle>(), server.Node.Services.GetRequiredService<IThrottle>());

        await here.AcquireAsync([("user", "ada")], 3);
        await Eventually.IsTrueAsync(async () => (await there.InspectAsync("shared", "ada"))?.Limiter.Remaining == 7, "the server has heard");
        await there.AcquireAsync([("user", "ada")], 2);
        await Eventually.IsTrueAsync(async () => (await here.InspectAsync("shared", "ada"))?.Limiter.Remaining == 5, "the application has heard");

        Assert.Equal(401, await PostAsync(app, "wrong", "{}"));
        foreach (var body in new[] { "", "null", "{}", """{"entries":[{}]}""", """{"entries":[]}""" })
        {
            Assert.Equal(400, await PostAsync(app, Token, body));
        }

        await app.StopAsync();
    }

    [Theory]
    [InlineData("EU", Token, "https://us.example.com")]
    [InlineData("eu", "", "https://us.example.com")]
    [InlineData("eu", Token, "http://us.example.com")]
    [InlineData("eu", Token, "us")]
    public void Arguments_ThatAreInvalid_Throw(string region, string token, string peer) =>
        Assert.Throws<ArgumentException>(() => new ServiceCollection().AddThrottlePeers(region, token, peer));

    private static WebApplication Build(string token, string peerAddress)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseTestServer();
        builder.Services.AddRouting().AddSingleton<TimeProvider>(new VirtualTimeProvider(DateTimeOffset.UnixEpoch)).AddThrottle(Shared);

        // snippet: peers
        builder.Services.AddThrottlePeers("eu", token, peerAddress);

        var app = builder.Build();
        app.MapThrottlePeers();

        // end snippet
        return app;
    }

    private static async Task<int> PostAsync(WebApplication app, string token, string body)
    {
        using var client = app.GetTestClient();
        client.DefaultRequestHeaders.Authorization = new("Bearer", token);
        using var answer = await client.PostAsync("/v1/regions", new StringContent(body));
        return (int)answer.StatusCode;
    }

    /// <summary>Reaches an application that starts after the server.</summary>
    private sealed class LateHandler(Func<HttpMessageHandler> find) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            new HttpMessageInvoker(find()).SendAsync(request, cancellationToken);
    }
}
