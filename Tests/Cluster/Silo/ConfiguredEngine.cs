using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Server.Hosting;
using Throttle.Silo;

namespace Throttle.Tests.Cluster.Silo;

/// <summary>Passes every call on to the engine of a silo, and adds services to its server.</summary>
[SuppressMessage("Design", "MA0053", Justification = "DispatchProxy derives a class from this one.")]
internal class ConfiguredEngine : DispatchProxy
{
    private SiloEngine _engine = null!;
    private Action<IServiceCollection>? _addServices;

    internal interface IDisposableEngine : IEngine, IAsyncDisposable;

    public static IEngine Around(SiloEngine engine, Action<IServiceCollection>? addServices = null)
    {
        var proxy = Create<IDisposableEngine, ConfiguredEngine>();
        var self = (ConfiguredEngine)(object)proxy;
        (self._engine, self._addServices) = (engine, addServices);
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (args is [WebApplicationBuilder builder, ..])
        {
            _addServices?.Invoke(builder.Services);
        }

        return targetMethod!.Invoke(_engine, BindingFlags.DoNotWrapExceptions, null, args, null);
    }
}
