using Throttle.Server.Access;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Redis;

/// <summary>Tokens that allow only some commands, or only some rules.</summary>
public sealed class RedisTokenTests : IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Command_NeedsTheScopeOfItsToken()
    {
        var ask = await WriteAsync(AccessScopes.Ask);
        await using var node = await StartAsync(askNeedsToken: true);
        using var client = node.Connect();
        string[][] commands = [["CL.THROTTLE", "k", "1", "1", "1"], ["THROTTLE.ACQUIRE", "per-client", "42"], ["EXISTS", "k"]];
        Assert.Equal("PONG", client.Ask("PING"));
        Assert.All(commands, command => Assert.StartsWith("NOAUTH ", client.Ask(command), StringComparison.Ordinal));
        Assert.Equal("OK", client.Ask("AUTH", ask));
        Assert.Equal("0,2,1,-1,1", client.Ask(commands[0]));
        Assert.StartsWith("allowed,1,rule,per-client,key,42,", client.Ask(commands[1]), StringComparison.Ordinal);
        Assert.Equal("1", client.Ask(commands[2]));
        Assert.StartsWith("NOPERM ", client.Ask("THROTTLE.RESET", "per-client", "42"), StringComparison.Ordinal);
        Assert.StartsWith("NOPERM ", client.Ask("DEL", "k"), StringComparison.Ordinal);
        Assert.StartsWith("NOPERM ", client.Ask("THROTTLE.RETURN", "per-client", "42"), StringComparison.Ordinal);

        // A pipeline keeps the order of answers and refusals.
        Assert.Equal("RESET", client.Ask("RESET"));
        client.Send("PING\r\nCL.THROTTLE k 1 1 1\r\nPING\r\n");
        Assert.Equal("PONG", client.Read());
        Assert.StartsWith("NOAUTH ", client.Read(), StringComparison.Ordinal);
        Assert.Equal("PONG", client.Read());
    }

    [Fact]
    public async Task TokenForSomeRules_IsRefusedForOthersAndForLimitsOfTheCommand()
    {
        var token = await WriteAsync(AccessScopes.Admin, "per-*");
        await using var node = await StartAsync(askNeedsToken: true);
        using var client = node.Connect();
        Assert.Equal("OK", client.Ask("AUTH", token));
        Assert.StartsWith(
            "allowed,1,rule,per-client,key,42,limit,20,remaining,19,", client.Ask("THROTTLE.ACQUIRE", "per-client", "42"), StringComparison.Ordinal);
        Assert.Equal("1", client.Ask("THROTTLE.RESET", "per-client", "42"));
        foreach (var command in (string[][])[["CL.THROTTLE", "k", "1", "1", "1"], ["THROTTLE.ACQUIRE", "other", "42"], ["DEL", "k"]])
        {
            Assert.StartsWith("NOPERM ", client.Ask(command), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Connection_WhoseTokenIsRevoked_MayDoNoMore()
    {
        var token = await WriteAsync(AccessScopes.Admin);
        await using var node = await StartAsync(askNeedsToken: false);
        using var client = node.Connect();
        Assert.Equal("OK", client.Ask("AUTH", "any-user", token));
        Assert.Equal("0", client.Ask("DEL", "k"));
        await WriteAsync(AccessScopes.Admin);
        await Eventually.IsTrueAsync(() => client.Ask("DEL", "k").StartsWith("NOAUTH ", StringComparison.Ordinal), "the revoked token is refused");
    }

    [Fact]
    public async Task WrongPassword_OnAnOpenConnection_EndsItsAccess()
    {
        var token = await WriteAsync(AccessScopes.Admin);
        await using var node = await StartAsync(askNeedsToken: false);
        using var client = node.Connect();
        Assert.Equal("OK", client.Ask("AUTH", token));
        Assert.StartsWith("WRONGPASS ", client.Ask("AUTH", "guess"), StringComparison.Ordinal);
        Assert.StartsWith("NOAUTH ", client.Ask("DEL", "k"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task WrongTokens_LockTheAddressOut()
    {
        const string token = "an-admin-token";
        await using var node = await RedisNode.StartAsync(TestNode.PerClient, node: server => server.Options.AdminToken = token);
        using var client = node.Connect();
        for (var i = 0; i < 10; i++)
        {
            Assert.StartsWith("WRONGPASS ", client.Ask("AUTH", "guess"), StringComparison.Ordinal);
        }

        Assert.StartsWith("ERR this address has sent too many wrong tokens", client.Ask("AUTH", token), StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private Task<RedisNode> StartAsync(bool askNeedsToken) => RedisNode.StartAsync(
        TestNode.PerClient, node: server => (server.Options.Tokens, server.Options.AskNeedsToken) = (_folder.PathOf("tokens.json"), askNeedsToken));

    private async Task<string> WriteAsync(AccessScopes scopes, params string[] rules)
    {
        var secret = AccessToken.Create();
        await new TokenList([new("test", scopes, AccessToken.HashOf(secret)) { Rules = rules.Length > 0 ? rules : null }]).WriteAsync(_folder.PathOf("tokens.json"), CancellationToken.None);
        return secret;
    }
}
