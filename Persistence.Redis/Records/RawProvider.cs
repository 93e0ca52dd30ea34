using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Persistence;
using Orleans.Persistence.Redis;
using Orleans.Storage;
using StackExchange.Redis;
using Throttle.Grains;
using Throttle.Grains.Storage;

namespace Throttle.Persistence.Redis;

/// <summary>Reads and writes raw records with Orleans' Redis provider, on one multiplexer. Safe for concurrent use.</summary>
internal sealed class RawProvider(RedisGrainStorage provider)
{
    public static async Task<RawProvider> StartAsync(IServiceProvider services, string serviceId, IConnectionMultiplexer redis)
    {
        var cluster = Options.Create(new ClusterOptions { ServiceId = serviceId });
        var options = new RedisStorageOptions
        {
            GrainStorageSerializer = new RawSerializer(),
            CreateMultiplexer = _ => Task.FromResult((redis, IsShared: true)),
        };

        // The provider would log the client key of each failed call. The silo reports an outage once.
        var provider = ActivatorUtilities.CreateInstance<RedisGrainStorage>(
            services, ThrottleProviders.Storage, options, cluster, NullLogger<RedisGrainStorage>.Instance);
        var lifecycle = new SiloLifecycleSubject(NullLogger<SiloLifecycleSubject>.Instance);
        provider.Participate(lifecycle);
        await lifecycle.OnStart(CancellationToken.None).ConfigureAwait(false);
        return new(provider);
    }

    /// <summary>Reads a record or a leftover; null if the key does not exist.</summary>
    public async Task<RawRecord?> ReadAsync(RecordName name)
    {
        var state = new GrainState<RawValue>(new());
        try
        {
            await provider.ReadStateAsync(name.State, name.GrainId, state).ConfigureAwait(false);
        }
        catch (RedisStorageException e)
        {
            throw CauseOf(e);
        }

        return state.ETag is null ? null : new(name, state.ETag, state.State!.Bytes);
    }

    /// <inheritdoc cref="IRecords.WriteAsync"/>
    public async Task<string?> WriteAsync(RecordName name, string? expected, byte[] value)
    {
        var tag = await TryWriteAsync(name, expected, value).ConfigureAwait(false);
        if (tag is not null || expected is not null)
        {
            return tag;
        }

        var found = await ReadAsync(name).ConfigureAwait(false);
        if (RedisReads.IsLeftover(found))
        {
            tag = await TryWriteAsync(name, found!.Tag, value).ConfigureAwait(false);
        }

        // The sweep may have deleted the leftover meanwhile.
        return tag ?? await TryWriteAsync(name, expected: null, value).ConfigureAwait(false);
    }

    /// <summary>The provider keeps only the text of the client's exception, after the key. The result quotes no key.</summary>
    private static Exception CauseOf(RedisStorageException e)
    {
        if (e.Message.Split($"{typeof(RedisServerException)}: ") is [_, .., var answer])
        {
            return new RedisException(answer);
        }

        return RedisErrors.LacksDatabase(e) ? new RedisException("The database does not exist.") : new TimeoutException();
    }

    private async Task<string?> TryWriteAsync(RecordName name, string? expected, byte[] value)
    {
        var state = new GrainState<RawValue>(new() { Bytes = value }, expected);
        try
        {
            await provider.WriteStateAsync(name.State, name.GrainId, state).ConfigureAwait(false);
            return state.ETag;
        }
        catch (InconsistentStateException)
        {
            return null;
        }
        catch (RedisStorageException e)
        {
            throw CauseOf(e);
        }
    }

    private sealed class RawValue
    {
        public byte[] Bytes { get; init; } = [];
    }

    private sealed class RawSerializer : IGrainStorageSerializer
    {
        public BinaryData Serialize<T>(T? input) => new(((RawValue)(object)input!).Bytes);

        public T Deserialize<T>(BinaryData input) => (T)(object)new RawValue { Bytes = input.ToArray() };
    }
}
