using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.GrainDirectory;
using Orleans.Metadata;
using Throttle.Grains.Rules;

namespace Throttle.Grains.Hosting;

/// <summary>Registers Orleans' distributed grain directory for Throttle's grains, with a ring of only the silos that host them.</summary>
/// <remarks>
/// <c>AddDistributedGrainDirectory(name)</c> is not enough. Its ring spans all silos, and a silo without the directory never takes over the entries of
/// a range, so a bucket could get a second owner. It would also turn the application's own later call into a no-op. Orleans' two classes are
/// internal, so they are taken from the registrations of that method.
/// </remarks>
internal sealed class DirectorySetup : IGrainPropertiesProvider
{
    /// <summary>The property of the rule grain in which a silo names its <see cref="Kind"/>.</summary>
    public const string Property = "throttle-directory";

    /// <summary>Only Throttle uses the distributed directory.</summary>
    public const string Private = "private";

    /// <summary>The application has added the distributed directory, and Throttle shares it.</summary>
    public const string Shared = "shared";

    /// <summary>The application has added a directory named <see cref="ThrottleProviders.GrainDirectory"/>.</summary>
    public const string Named = "named";

    /// <summary>The property by which a silo says that it lacks <see cref="KnowsInternals"/>.</summary>
    public const string FallbackProperty = "throttle-directory-fallback";

    private readonly IServiceCollection _services;
    private readonly ServiceDescriptor[] _copies;
    private readonly ServiceDescriptor _directory;
    private readonly ServiceDescriptor? _ring;

    private DirectorySetup(ISiloBuilder silo)
    {
        var added = new Draft(new ServiceCollection(), silo.Configuration).AddDistributedGrainDirectory().Services;
        _services = silo.Services;
        var parts = added.Where(service => service is { IsKeyedService: false, ServiceType.IsGenericType: false }).ToArray();
        _copies = Array.ConvertAll(parts, part => ServiceDescriptor.Singleton(part.ServiceType, provider => Create(provider, part)));
        _directory = Array.Find(parts, part => part.ServiceType.IsAssignableTo(typeof(IGrainDirectory)))
            ?? throw new OrleansConfigurationException("This version of Orleans has no distributed grain directory; upgrade Throttle.");
        _ring = Array.Find(parts, part => Takes(part.ServiceType, typeof(DirectoryMembers), typeof(int), BoundariesType));
        KnowsInternals = _ring is not null && Takes(_directory.ServiceType, typeof(IOptions<GrainDirectoryOptions>), typeof(TimeProvider));
    }

    /// <summary>Whether Orleans' classes have the constructors of 10.4. Otherwise Orleans creates them, with a ring of all silos.</summary>
    public bool KnowsInternals { get; set; }

    /// <summary>Whether the directory can lose entries on silos without Throttle, so that the <see cref="TwinGuard"/> must watch.</summary>
    public bool IsFallback => !KnowsInternals && Kind == Private;

    private static Type BoundariesType => new GrainDirectoryOptions().GetPartitionBoundaries.GetType();

    /// <summary>The directory of Throttle's grains. It is known once all services are registered.</summary>
    public string Kind =>
        _services.Any(service => service.ServiceType == typeof(IGrainDirectory) && service.ServiceKey is ThrottleProviders.GrainDirectory) ? Named
        : IsAddedByApplication ? Shared
        : Private;

    /// <summary>Whether the application has added the distributed directory, so that Orleans creates and starts it.</summary>
    public bool IsAddedByApplication =>
        _services.Any(service => service.ServiceType == _directory.ServiceType && !_copies.Contains(service));

    /// <summary>Adds the directory. An application's own call of <c>AddDistributedGrainDirectory</c> wins, whether it comes before or after.</summary>
    public static void AddTo(ISiloBuilder silo)
    {
        var setup = new DirectorySetup(silo);
        silo.Services.AddSingleton(setup).AddSingleton<IGrainPropertiesProvider>(setup).AddSingleton<DirectoryMembers>();
        silo.Services.TryAdd(setup._copies);
    }

    /// <summary>Returns the silo's only instance of the distributed directory.</summary>
    public IGrainDirectory GetDistributed(IServiceProvider provider) => (IGrainDirectory)provider.GetRequiredService(_directory.ServiceType);

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainClass == typeof(RuleGrain))
        {
            properties[Property] = Kind;
            if (IsFallback)
            {
                properties[FallbackProperty] = "true";
            }
        }
    }

    /// <summary>Checks that another host uses the same directory.</summary>
    /// <param name="silo">The other host.</param>
    /// <param name="properties">The properties of its rule grain.</param>
    /// <param name="hasOutsiders">Whether a silo without Throttle is active. Otherwise a ring of all silos is that of the hosts.</param>
    /// <exception cref="OrleansConfigurationException">The directories differ.</exception>
    public void CheckBeside(SiloAddress silo, IReadOnlyDictionary<string, string> properties, bool hasOutsiders)
    {
        if (properties.GetValueOrDefault(Property) is var theirs && theirs != Kind)
        {
            throw new OrleansConfigurationException(
                $"Throttle's grain directory is {theirs} on the silo {silo} and {Kind} on this one, so a grain could be activated twice. Use "
                + $"UseThrottleServerDefaults(), AddDistributedGrainDirectory() or a directory named '{ThrottleProviders.GrainDirectory}' "
                + "on both or on neither, or stop all silos before the change.");
        }

        if (hasOutsiders && properties.ContainsKey(FallbackProperty) != IsFallback)
        {
            throw new OrleansConfigurationException(
                $"The silo {silo} has another version of Orleans, under which Throttle's grain directory spans other silos than here. "
                + "Call AddThrottleGrains on all silos before you change the version, or stop all silos with Throttle for the change.");
        }
    }

    /// <summary>Whether a constructor takes these arguments, and otherwise only services.</summary>
    public static bool Takes(Type type, params Type[] arguments) => Array.Exists(type.GetConstructors(), constructor =>
    {
        var rest = constructor.GetParameters().ToList();
        var takesEachOnce = Array.TrueForAll(arguments, given => rest.RemoveAll(one => given.IsAssignableTo(one.ParameterType)) == 1);
        return takesEachOnce && rest.TrueForAll(one => one.HasDefaultValue || MayBeService(one.ParameterType));
    });

    private static bool MayBeService(Type type) => !type.IsValueType && type != typeof(string) && !type.IsAssignableTo(typeof(Delegate));

    private object Create(IServiceProvider provider, ServiceDescriptor part)
    {
        var isAdjusted = KnowsInternals && !IsAddedByApplication;
        if (isAdjusted && part == _directory)
        {
            // Buckets close by themselves on a silo that has lost its cluster. A lease would only keep them unreachable for longer.
            var withoutLease = Options.Create(new GrainDirectoryOptions { RangeLeaseDuration = TimeSpan.Zero });
            return ActivatorUtilities.CreateInstance(provider, part.ServiceType, withoutLease, TimeProvider.System);
        }

        if (isAdjusted && part == _ring)
        {
            var options = provider.GetRequiredService<IOptions<GrainDirectoryOptions>>().Value;
            var hosts = provider.GetRequiredService<DirectoryMembers>();
            return ActivatorUtilities.CreateInstance(
                provider, part.ServiceType, hosts, options.PartitionsPerSilo, options.GetPartitionBoundaries);
        }

        return part.ImplementationInstance
            ?? part.ImplementationFactory?.Invoke(provider)
            ?? ActivatorUtilities.CreateInstance(provider, part.ImplementationType!);
    }

    private sealed record Draft(IServiceCollection Services, IConfiguration Configuration) : ISiloBuilder;
}
