using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Remote;
using Throttle.Server;
using Throttle.Server.Access;

namespace Throttle.Tests.Server.Remote;

/// <summary>A client whose token has only the scope <c>ask</c>, and its server.</summary>
internal sealed class AskingClient(RemoteThrottle remote, ThrottleServer server, TempFolder folder) : IAsyncDisposable
{
    public RemoteThrottle Remote => remote;

    public static async Task<AskingClient> StartAsync(LocalRules rules, IThrottle served, TimeProvider time, TimeProvider timeouts)
    {
        var folder = new TempFolder();
        var secret = AccessToken.Create();
        var tokenFile = folder.PathOf("tokens.json");
        await new TokenList([new("app", AccessScopes.Ask, AccessToken.HashOf(secret))]).WriteAsync(tokenFile, CancellationToken.None);
        var server = await RemoteHarness.StartServerAsync(rules, served, tokenFile);
        var options = RemoteHarness.OptionsOn(timeouts);
        options.TimeProvider = time;
        options.Token = secret;
        return new(new(RemoteHarness.AddressOf(server), options), server, folder);
    }

    public async ValueTask DisposeAsync()
    {
        remote.Dispose();
        await server.StopAsync();
        await server.DisposeAsync();
        folder.Dispose();
    }
}
