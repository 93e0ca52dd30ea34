using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Core;

namespace Throttle.Hosting.Checks;

/// <summary>Runs the <see cref="IStartCheck"/> of each package that the application uses.</summary>
internal sealed class PackageChecks(IServiceProvider services) : IHostedLifecycleService
{
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        foreach (var package in FindPackages())
        {
            if (package.GetCustomAttribute<StartCheckAttribute>() is { } attribute)
            {
                var check = (IStartCheck)ActivatorUtilities.CreateInstance(services, attribute.Check);
                check.Run();
            }
        }

        return Task.CompletedTask;
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static IEnumerable<Assembly> FindPackages()
    {
        var loaded = AppDomain.CurrentDomain.GetAssemblies();
        var packages = loaded.Where(assembly => MayBePackage(assembly.GetName()));
        if (!RuntimeFeature.IsDynamicCodeSupported)
        {
            // A program that was compiled ahead of time cannot list references.
            return packages;
        }

        // A package is not loaded yet if the application uses only its attribute.
        var referenced = loaded
            .Where(assembly => !assembly.IsDynamic && !AttributeUses.IsLibrary(assembly.GetName().Name))
            .SelectMany(assembly => assembly.GetReferencedAssemblies())
            .Where(MayBePackage)
            .Select(TryLoad)
            .OfType<Assembly>();
        return packages.Union(referenced);
    }

    /// <summary>Keeps the search from loading the application's other libraries.</summary>
    private static bool MayBePackage(AssemblyName assembly) =>
        assembly.FullName.StartsWith($"{nameof(Throttle)}.", StringComparison.Ordinal);

    private static Assembly? TryLoad(AssemblyName name)
    {
        try
        {
            return Assembly.Load(name);
        }
        catch (IOException)
        {
            // The application does not ship this package.
            return null;
        }
    }
}
