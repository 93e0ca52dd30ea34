using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Throttle.Server.Hosting;

namespace Throttle.Silo;

/// <summary>Warns that the gateway of a server with <c>--data</c> lets Orleans clients in without a token. Its operator may not know that it is a silo.</summary>
internal static partial class OpenGateway
{
    private const string Advice = "Close the port with --gateway-port 0, or require certificates with --cluster-ca";

    /// <summary>Returns the warning for the start; null if the gateway is closed or protected, or if it is local and the operator has set no tokens.</summary>
    public static string? WarningOf(MemberOptions member, ServerOptions server, IPAddress listening) =>
        IsOpen(member) && ((server.AdminToken ?? server.AdminTokenFile ?? server.Tokens) is not null || server.AskNeedsToken || !IPAddress.IsLoopback(listening))
            ? $"Warning: Orleans clients at {new IPEndPoint(listening, member.GatewayPort)} need no token, and can change rules and balances. {Advice}."
            : null;

    /// <summary>Logs the first connection to an open gateway.</summary>
    public static void Watch(IServiceCollection services, MemberOptions member)
    {
        if (!IsOpen(member))
        {
            return;
        }

        var isLogged = false;
        services.AddOptions<SiloConnectionOptions>().Configure<ILogger<SiloEngine>>((connections, log) =>
            connections.ConfigureGatewayInboundConnection(gateway => gateway.Use(next => connection =>
            {
                if (!Interlocked.Exchange(ref isLogged, true))
                {
                    LogClient(log, connection.RemoteEndPoint);
                }

                return next(connection);
            })));
    }

    private static bool IsOpen(MemberOptions member) => member is { Data: not null, GatewayPort: not 0, Ca: null };

    [LoggerMessage(2, LogLevel.Warning, "{Client} has connected to the gateway for Orleans clients, which have all rights without a token. " + Advice)]
    private static partial void LogClient(ILogger log, EndPoint? client);
}
