using Google.Protobuf;
using Grpc.Core;
using Throttle.Server.Envoy.Protocol;
using Throttle.Tests.Server.Envoy;

namespace Throttle.Tests.Server.Grpc;

/// <summary>Messages and frames that are almost right. The benchmark <c>changed-calls</c> sends a million of each.</summary>
[Trait("Category", "Exhaustive")]
public sealed class GrpcFuzzTests
{
    private const int Seed = 20261224;
    private const string Method = "envoy.service.ratelimit.v3.RateLimitService/ShouldRateLimit";

    private static readonly byte[][] Seeds =
    [
        .. new[]
        {
            """{"domain":"rl","descriptors":[{"entries":[{"key":"foo","value":"x"},{"key":"bar","value":"banned"}]}],"hitsAddend":3}""",
            """{"domain":"rl","descriptors":[{"entries":[{"key":"unspec","value":"\ud83d\ude00"}],"hitsAddend":"0"},{"entries":[{"key":"qux"}]}]}""",
            """{"domain":"rl","descriptors":[{"entries":[{"key":"any","value":"v"}],"limit":{"requestsPerUnit":10,"unit":"MINUTE"},"hitsAddend":"18446744073709551615"}]}""",
            """{"domain":"throttle","descriptors":[{"entries":[{"key":"user","value":"1"}],"hitsAddend":"9223372036854775807"},{"entries":[]}],"hitsAddend":4294967295}""",
        }.Select(json => RateLimitRequest.Parser.ParseJson(json).ToByteArray()),
    ];

    [Fact]
    public async Task Call_ChangedMessages_NeverFailsOrHangs()
    {
        await using var node = await EnvoyTestNode.StartAsync(EnvoyConfigs.FilesOf("Example"), node: GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node.Node);
        var calls = new ChangedCalls(Seed + 1, Method, Seeds);
        for (var i = 0; i < 2_000; i++)
        {
            var message = calls.NextMessage();
            try
            {
                await caller.AskBytesAsync(Method, message);
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.InvalidArgument)
            {
                Assert.NotEmpty(e.Status.Detail);
            }
            catch (RpcException e)
            {
                Assert.Fail($"Seed {Seed + 1}, message {i}: {e.Status} for {Convert.ToBase64String(message)}");
            }
        }
    }

    [Fact]
    public async Task Connect_ChangedFrames_HarmsNobody()
    {
        await using var node = await EnvoyTestNode.StartAsync(EnvoyConfigs.FilesOf("Example"), node: GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node.Node);
        var calls = new ChangedCalls(Seed + 2, Method, Seeds);
        for (var i = 0; i < 500; i++)
        {
            var connection = calls.NextConnection();
            try
            {
                await ChangedCalls.ConnectAsync(caller.Port, connection);
            }
            catch (TimeoutException)
            {
                Assert.Fail($"Seed {Seed + 2}, connection {i} stays open after {Convert.ToBase64String(connection)}.");
            }
        }

        var request = RateLimitRequest.Parser.ParseJson(EnvoyTestNode.BodyOf("rl: qux=still-here"));
        Assert.Equal(RateLimitResponse.Types.Code.Ok, (await caller.AskAsync<RateLimitRequest, RateLimitResponse>(Method, request)).OverallCode);
    }
}
