using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Throttle.AspNetCore.Hubs;

/// <summary>SignalR's handler of connections, with a <see cref="RefusalLog"/>.</summary>
internal sealed class QuietHubHandler<THub>(
    HubLifetimeManager<THub> lifetimeManager,
    IHubProtocolResolver protocolResolver,
    IOptions<HubOptions> globalHubOptions,
    IOptions<HubOptions<THub>> hubOptions,
    ILoggerFactory loggerFactory,
    IUserIdProvider userIdProvider,
    IServiceScopeFactory serviceScopeFactory)
    : HubConnectionHandler<THub>(
        lifetimeManager, protocolResolver, globalHubOptions, hubOptions, new RefusalLog(loggerFactory), userIdProvider, serviceScopeFactory)
    where THub : Hub;
