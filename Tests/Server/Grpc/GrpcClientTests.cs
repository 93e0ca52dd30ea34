using System.Globalization;
using Throttle.Server.Envoy;
using Throttle.Server.Envoy.Protocol;
using Throttle.Tests.Server.Envoy;
using Throttle.Tests.Server.ForwardAuth;
using ServingStatus = Throttle.Server.Grpc.Protocol.HealthCheckResponse.Types.ServingStatus;

namespace Throttle.Tests.Server.Grpc;

/// <summary>gRPC clients that others wrote, as processes of their own, and a proxy in between.</summary>
[Trait("Category", "Exhaustive")]
public sealed class GrpcClientTests
{
    [ClientFact("grpc-js.js", "@grpc/grpc-js")]
    public async Task NodeClient_Calls_AreAnswered()
    {
        await using var node = await StartAsync();
        using var caller = new GrpcCaller(node.Node.Node);
        await ClientScript.CheckAsync("grpc-js.js", "@grpc/grpc-js", caller.Port);
    }

    [ClientFact("grpcio.py", "grpc")]
    public async Task PythonClient_Calls_AreAnswered()
    {
        await using var node = await StartAsync();
        using var caller = new GrpcCaller(node.Node.Node);
        await ClientScript.CheckAsync("grpcio.py", "grpc", caller.Port);
    }

    [BufFact]
    public async Task Buf_FindsEveryMethodByReflection()
    {
        await using var node = await StartAsync();
        using var caller = new GrpcCaller(node.Node.Node);
        var run = await TestProcess.RunAsync(
            GrpcClient.Program!, "curl", "--protocol", "grpc", "--http2-prior-knowledge", "--list-methods", string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{caller.Port}"));
        ClientScript.AssertIs("grpc-methods.txt", run.Output + run.Error);
    }

    [NginxFact]
    public async Task Nginx_InBetween_PassesCallsOn()
    {
        await using var node = await StartAsync();
        using var behind = new GrpcCaller(node.Node.Node);
        await using var nginx = await Nginx.StartAsync($"server {{ listen 80 http2; location / {{ grpc_pass grpc://127.0.0.1:{behind.Port}; }} }}");
        using var caller = new GrpcCaller(nginx.Client.BaseAddress!.Port);

        var answer = await caller.AskAsync<RateLimitRequest, RateLimitResponse>(
            "envoy.service.ratelimit.v3.RateLimitService/ShouldRateLimit", RateLimitRequest.Parser.ParseJson(EnvoyTestNode.BodyOf("shop: path=/login,user=1")));

        Assert.Equal(2u, Assert.Single(answer.Statuses).LimitRemaining);
        Assert.Equal(ServingStatus.Serving, await caller.HealthAsync());
    }

    private static async Task<EnvoyTestNode> StartAsync() => await EnvoyTestNode.StartAsync(
        [new EnvoyFile("envoy.yaml", await File.ReadAllTextAsync(Path.Combine(Repository.Root, "samples", "envoy.yaml")))], node: GrpcCaller.Listen);
}
