using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Serialization;
using Orleans.Storage;

namespace Throttle.Grains.Storage;

/// <summary>
/// The options of Orleans' Redis provider named <see cref="ThrottleProviders.Storage"/>, if the application has that package.
/// </summary>
internal static class RedisProvider
{
    private static readonly Type? OptionsType = Type.GetType("Orleans.Persistence.RedisStorageOptions, Orleans.Persistence.Redis");

    /// <summary>Makes the provider delete the keys of cleared records, and read restored ones.</summary>
    public static void Adjust(IServiceCollection services)
    {
        if (OptionsType is not null)
        {
            services.AddSingleton(
                typeof(IPostConfigureOptions<>).MakeGenericType(OptionsType), typeof(Adjustment<>).MakeGenericType(OptionsType));
        }
    }

    /// <summary>Returns the serializer that the application has chosen for the provider, or else Orleans' default.</summary>
    public static IGrainStorageSerializer? FindSerializer(IServiceProvider services)
    {
        if (OptionsType is null)
        {
            return null;
        }

        var monitor = services.GetRequiredService(typeof(IOptionsMonitor<>).MakeGenericType(OptionsType));
        var options = ((IOptionsMonitor<IStorageProviderSerializerOptions>)monitor).Get(ThrottleProviders.Storage);
        var serializer = options.GrainStorageSerializer;
        return serializer is RestoredRecordSerializer adjusted ? adjusted.Own : serializer;
    }

    private sealed class Adjustment<TOptions>(IServiceProvider services) : IPostConfigureOptions<TOptions>
        where TOptions : class, IStorageProviderSerializerOptions
    {
        public void PostConfigure(string? name, TOptions options)
        {
            if (name != ThrottleProviders.Storage)
            {
                return;
            }

            typeof(TOptions).GetProperty("DeleteStateOnClear")!.SetValue(options, true);

            // Orleans' own step may come after this one.
            new DefaultStorageProviderSerializerOptionsConfigurator<TOptions>(services).PostConfigure(name, options);
            var binary = services.GetRequiredService<Serializer>();
            options.GrainStorageSerializer = new RestoredRecordSerializer(options.GrainStorageSerializer, binary);
        }
    }
}
