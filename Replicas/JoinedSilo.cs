using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Rules;

namespace Throttle.Replicas;

/// <summary>The services of a private silo that is a member of its cluster.</summary>
internal sealed class JoinedSilo(IServiceProvider services)
{
    private readonly IHealthWarning[] _parts = [.. services.GetServices<IHealthWarning>()];
    private volatile string? _peerWarning;

    public IThrottle Throttle { get; } = services.GetRequiredService<IThrottle>();

    public IRules Rules { get; } = services.GetRequiredService<IRules>();

    /// <summary>A sentence about other replicas; null if they have no known problem.</summary>
    public string? PeerWarning
    {
        get => _peerWarning;
        set => _peerWarning = value;
    }

    /// <summary>A silo with a fault is replaced, so the application need not be.</summary>
    public string? Warning => _parts.JoinWarnings(_peerWarning);

    /// <returns>Null if the silo has ended.</returns>
    public TService? Find<TService>()
        where TService : class
    {
        try
        {
            return services.GetService<TService>();
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }
}
