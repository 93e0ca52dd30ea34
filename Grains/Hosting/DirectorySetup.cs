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

    private readonly IServiceCollection _services;
    private readonly ServiceDescriptor _directory;
    private readonly ServiceDescriptor _ring;

    private DirectorySetup(ISiloBuilder silo)
    {
        var added = new Draft(new ServiceCollection(), silo.Configuration).AddDistributedGrainDirectory().Services;
        (_services, _directory, _ring) = (silo.Services, Find("DistributedGrainDirectory"), Find("DirectoryMembershipService"));

        ServiceDescriptor Find(string name) => added.FirstOrDefault(service => service.ServiceType.Name == name) ?? throw Unsupported($"has no {name}");
    }

    /// <summary>The directory of Throttle's grains. It is known once all services are registered.</summary>
    public string Kind =>
        _services.Any(service => service.ServiceType == typeof(IGrainDirectory) && service.ServiceKey is ThrottleProviders.GrainDirectory) ? Named
        : IsAddedByApplication ? Shared
        : Private;

    /// <summary>Whether the application has added the distributed directory, so that Orleans creates and starts it.</summary>
    public bool IsAddedByApplication => _services.Contains(_directory);

    /// <summary>Adds the directory. An application's own call of <c>AddDistributedGrainDirectory</c> wins, whether it comes before or after.</summary>
    public static void AddTo(ISiloBuilder silo)
    {
        var setup = new DirectorySetup(silo);
        silo.Services.AddSingleton(setup).AddSingleton<IGrainPropertiesProvider>(setup).AddSingleton<DirectoryMembers>();
        silo.Services.TryAddSingleton(setup._directory.ServiceType, setup.CreateDirectory);
        silo.Services.TryAddSingleton(setup._ring.ServiceType, setup.CreateRing);
    }

    /// <summary>Returns the silo's only instance of the distributed directory.</summary>
    public IGrainDirectory GetDistributed(IServiceProvider provider) => (IGrainDirectory)provider.GetRequiredService(_directory.ServiceType);

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainClass == typeof(RuleGrain))
        {
            properties[Property] = Kind;
        }
    }

    /// <summary>Checks that another host uses the same directory.</summary>
    /// <param name="silo">The other host.</param>
    /// <param name="properties">The properties of its rule grain.</param>
    /// <exception cref="OrleansConfigurationException">The directories differ.</exception>
    public void CheckBeside(SiloAddress silo, IReadOnlyDictionary<string, string> properties)
    {
        if (properties.GetValueOrDefault(Property) is var theirs && theirs != Kind)
        {
            throw new OrleansConfigurationException(
                $"Throttle's grain directory is {theirs} on the silo {silo} and {Kind} on this one, so a grain could be activated twice. Use "
                + $"UseThrottleServerDefaults(), AddDistributedGrainDirectory() or a directory named '{ThrottleProviders.GrainDirectory}' "
                + "on both or on neither, or stop all silos before the change.");
        }
    }

    /// <summary>Creates one of Orleans' internal classes, whose constructors change between its versions.</summary>
    /// <exception cref="OrleansConfigurationException">No constructor takes these arguments.</exception>
    public static object Create(IServiceProvider provider, Type type, params object[] arguments)
    {
        try
        {
            return ActivatorUtilities.CreateInstance(provider, type, arguments);
        }
        catch (InvalidOperationException e)
        {
            throw Unsupported($"creates its {type.Name} in another way ({e.Message.TrimEnd('.')})");
        }
    }

    private static OrleansConfigurationException Unsupported(string difference) => new(
        $"This version of Orleans {difference}. Throttle needs that class, and is tested with Orleans 10.4; use that version, or a later release of Throttle.");

    // Buckets close by themselves on a silo that has lost its cluster. A lease would only keep them unreachable after the loss was found.
    private object CreateDirectory(IServiceProvider provider) => Create(
        provider, _directory.ServiceType, Options.Create(new GrainDirectoryOptions { RangeLeaseDuration = TimeSpan.Zero }), TimeProvider.System);

    private object CreateRing(IServiceProvider provider)
    {
        var options = provider.GetRequiredService<IOptions<GrainDirectoryOptions>>().Value;
        return IsAddedByApplication
            ? _ring.ImplementationFactory!(provider)
            : Create(provider, _ring.ServiceType, provider.GetRequiredService<DirectoryMembers>(), options.PartitionsPerSilo, options.GetPartitionBoundaries);
    }

    private sealed record Draft(IServiceCollection Services, IConfiguration Configuration) : ISiloBuilder;
}
