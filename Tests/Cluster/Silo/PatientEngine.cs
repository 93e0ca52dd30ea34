using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Throttle.Server.Hosting;
using Throttle.Silo;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Silo;

/// <summary>Passes every call on to the engine of a silo, and adds a <see cref="PatientClock"/> to the services of its server.</summary>
[SuppressMessage("Design", "MA0053", Justification = "DispatchProxy derives a class from this one.")]
internal class PatientEngine : DispatchProxy
{
    private SiloEngine _engine = null!;

    internal interface IDisposableEngine : IEngine, IAsyncDisposable;

    public static IEngine Around(SiloEngine engine)
    {
        var proxy = Create<IDisposableEngine, PatientEngine>();
        ((PatientEngine)(object)proxy)._engine = engine;
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (args is [WebApplicationBuilder builder, ..])
        {
            PatientClock.AddTo(builder.Services);
        }

        return targetMethod!.Invoke(_engine, BindingFlags.DoNotWrapExceptions, null, args, null);
    }
}
