using System.Text;
using Throttle.Server.Http;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>Headers that a proxy passes on from its client. Each character is sent as one byte.</summary>
public sealed class ClientHeaderTests
{
    private const string Ask = "GET /v1/forward-auth";
    private const string Grpc = "Content-Type: application/grpc";
    private const string Rules = """
        version: 1
        rules:
          - { id: once, key: [user], limit: { algorithm: token-bucket, capacity: 1, refill: 1/h } }
        """;

    [Theory]
    [InlineData("bj\u00C3\u00B8rn", "bjørn")]
    [InlineData("bj\u00F8rn", "bj%F8rn")]
    [InlineData("\u00F9\u00C3\u00B8\u00F0\u009F\u0098", "%F9ø%F0%9F%98")]
    [InlineData("\u00ED\u00A0\u0080\u00C0\u008A", "%ED%A0%80%C0%8A")]
    public async Task Header_OfAnyBytes_IsTheKeyOfItsText(string bytes, string text)
    {
        await using var node = await TestNode.StartAsync(Rules);

        Assert.Equal(200, await SendAsync(node, $"{Ask}?header=X-User:user", $"X-User: {bytes}"));
        Assert.Equal(429, (await node.AskAsync($$$"""{"attributes":{"user":"{{{text}}}"}}""")).Status);
    }

    [Theory]
    [InlineData("GET /v1/rules", "Cookie: a=\u00F8", 200)]
    [InlineData("GET /metrics", "User-Agent: \u00F8", 200)]
    [InlineData(Ask, "X-Forwarded-Uri: /a\u00C0\u00AFb", 200)]
    [InlineData(Ask, "Cookie: a=\0", 400)]
    [InlineData(Ask, "Content-Length: 1111111111111111111111111\u00F8", 400)]
    public async Task Header_WithAnOddByte_FailsOnlyIfItIsUnsafe(string line, string header, int status)
    {
        await using var node = await TestNode.StartAsync(Rules);

        Assert.Equal(status, await SendAsync(node, line, header));
    }

    [Theory]
    [InlineData(0, 200)]
    [InlineData(1, 431)]
    public async Task Headers_AroundTheirLimits_AreAcceptedUpToThem(int excess, int status)
    {
        await using var node = await TestNode.StartAsync(Rules);
        var room = HeaderLimits.MaxBytes - "Host: localhost\r\nCookie: \r\nConnection: close\r\n".Length;

        Assert.Equal(status, await SendAsync(node, Ask, [.. Enumerable.Repeat("A: a", HeaderLimits.MaxCount - 2 + excess)]));
        Assert.Equal(status, await SendAsync(node, Ask, $"Cookie: {new string('a', room + excess)}"));
    }

    [Fact]
    public async Task ContentType_OfGrpc_TurnsNoRefusalInto200()
    {
        await using var node = await TestNode.StartAsync(Rules);

        Assert.Equal(200, await SendAsync(node, $"{Ask}?header=content-type:user", Grpc));
        Assert.Equal(429, await SendAsync(node, "POST /V1/Forward-Auth/?attribute=user:application/grpc", Grpc));
        Assert.Equal(400, await SendAsync(node, Ask, Grpc, "X-Forwarded-Uri: /a%00b"));
    }

    private static async Task<int> SendAsync(TestNode node, string line, params string[] headers) =>
        (await RawHttp.SendAsync(node.Address.Port, Encoding.Latin1, line, ["Host: localhost", .. headers])).Status;
}
