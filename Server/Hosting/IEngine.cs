using Microsoft.AspNetCore.Builder;
using Throttle.Core.Rules;

namespace Throttle.Server.Hosting;

/// <summary>
/// Makes the decisions for the fronts. It keeps buckets and rules in this process or in a cluster, and can have everything that a front has.
/// </summary>
public interface IEngine : IFront
{
    /// <summary>Whether the server runs alone, and so follows the rule file by default.</summary>
    bool WatchesRules { get; }

    /// <summary>Whether a program with this engine should answer short requests on the threads of its sockets.</summary>
    bool UsesSocketThreads => false;

    /// <summary>Sections of the configuration that other code reads, such as the engine's framework.</summary>
    IReadOnlyList<string> ForeignSections => [];

    /// <summary>Returns a sentence for each server option that contradicts the options of the engine.</summary>
    IEnumerable<string> Check(ServerOptions options) => [];

    /// <summary>
    /// Connects to other servers if necessary, and adds the engine's services: <c>IThrottle</c>, and if supported <c>IInlineLimits</c>,
    /// <c>IWorkQueues</c>, <c>IUsage</c>, <c>IBucketList</c>, <c>IRuleHistory</c>, <c>IAuditLog</c> and <see cref="INodeState"/>. If there is an <c>IPeerExchange</c>, the engine
    /// also adds an <c>IRegionInbox</c>.
    /// </summary>
    /// <exception cref="ServerStartException">The engine cannot start because of another server or of the network.</exception>
    Task AddToAsync(WebApplicationBuilder builder, EngineContext context, CancellationToken cancellationToken);

    /// <summary>Returns the store of the rules in force.</summary>
    IRules RulesOf(IServiceProvider services);

    /// <summary>Describes an exception that stopped the start, if the user can correct its cause; null for any other exception.</summary>
    string? FaultOf(Exception e) => null;
}
