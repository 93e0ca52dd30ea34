using System.Buffers;
using System.Security.Cryptography;
using Orleans.Storage;

namespace Throttle.Grains.Storage;

/// <summary>
/// Gives a provider only keys that it can keep apart. Providers limit the length of a key, refuse control characters, or turn <c>/</c> and
/// <c>#</c> into <c>_</c>. Such a key is replaced by its hash, and its record contains it. Other keys pass unchanged.
/// </summary>
/// <remarks>
/// Version 0.1.0 stored every record under its plain key. A read falls back to that record, and the next write goes to the hashed key. The plain
/// record stays until a clear, because the provider may share it with another key. The tag says which record is in use.
/// </remarks>
/// <param name="inner">The provider.</param>
internal sealed class SafeKeyStorage(IGrainStorage inner) : IGrainStorage
{
    private const int MostPlainLength = 200;
    private const string HashedTag = "hashed:";
    private static readonly SearchValues<byte> Plain = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.:@|=+,"u8);

    // These keep any key. Redis must stay unchanged for another reason too: own silos can share it with servers.
    private static readonly string[] ExactProviders =
        ["Orleans.Persistence.RedisGrainStorage", "Orleans.Storage.MemoryGrainStorage", "Throttle.Grains.Stores.RecordStorage"];

    /// <summary>Returns the provider itself if it keeps any key, and otherwise this class around it.</summary>
    public static IGrainStorage Around(IGrainStorage provider) =>
        ExactProviders.Contains(provider.GetType().FullName) ? provider : new SafeKeyStorage(provider);

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => HashOf(grainId) is { } hashed
        ? FindAsync(new(stateName, grainId, hashed), grainState)
        : inner.ReadStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        (grainState.State as IKeyedRecord)?.GrainKey = grainId.Key.ToString();
        return HashOf(grainId) is { } hashed
            ? WriteAsync(new(stateName, grainId, hashed), grainState)
            : inner.WriteStateAsync(stateName, grainId, grainState, CancellationToken.None);
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => HashOf(grainId) is { } hashed
        ? ClearAsync(new(stateName, grainId, hashed), grainState)
        : inner.ClearStateAsync(stateName, grainId, grainState, CancellationToken.None);

    /// <summary>Returns the id under which a grain is stored; null if that is its own. No plain key contains the <c>~</c> of a hashed one.</summary>
    private static GrainId? HashOf(GrainId grain)
    {
        var key = grain.Key.AsSpan();
        return key.Length <= MostPlainLength && !key[(key.IndexOf((byte)'/') + 1)..].ContainsAnyExcept(Plain)
            ? null
            : GrainId.Create(grain.Type, $"~{Convert.ToHexStringLower(SHA256.HashData(key))}");
    }

    private static bool IsHashed(string? tag) => tag?.StartsWith(HashedTag, StringComparison.Ordinal) == true;

    private static GrainState<T> Unmarked<T>(IGrainState<T> state) =>
        new(state.State, state.ETag![HashedTag.Length..] is { Length: > 0 } tag ? tag : null) { RecordExists = state.RecordExists };

    private static void Copy<T>(GrainState<T> from, IGrainState<T> to, bool isHashed) =>
        (to.State, to.ETag, to.RecordExists) = (from.State, isHashed ? HashedTag + from.ETag : from.ETag, from.RecordExists);

    private async Task FindAsync<T>(Place place, IGrainState<T> state)
    {
        var hashed = await ReadAsync<T>(place.State, place.Hashed);
        var plain = hashed.RecordExists ? null : await ReadPlainAsync<T>(place);
        var isPlain = plain is { RecordExists: true };
        Copy(isPlain ? plain! : hashed, state, !isPlain);
    }

    private async Task WriteAsync<T>(Place place, IGrainState<T> state)
    {
        var hashed = IsHashed(state.ETag) ? Unmarked(state) : await ReadAsync<T>(place.State, place.Hashed);
        if (!IsHashed(state.ETag) && (hashed.RecordExists || (await ReadPlainAsync<T>(place) is { RecordExists: true } plain && plain.ETag != state.ETag)))
        {
            throw new InconsistentStateException("Another activation has written the record.");
        }

        hashed.State = state.State;
        await inner.WriteStateAsync(place.State, place.Hashed, hashed, CancellationToken.None);
        Copy(hashed, state, isHashed: true);
    }

    private async Task ClearAsync<T>(Place place, IGrainState<T> state)
    {
        if (!IsHashed(state.ETag))
        {
            await inner.ClearStateAsync(place.State, place.Plain, state, CancellationToken.None);
            return;
        }

        // In this order: after a crash in between, the outdated record must not be the one that is left.
        if (await ReadPlainAsync<T>(place) is { RecordExists: true } plain)
        {
            await inner.ClearStateAsync(place.State, place.Plain, plain, CancellationToken.None);
        }

        var hashed = Unmarked(state);
        await inner.ClearStateAsync(place.State, place.Hashed, hashed, CancellationToken.None);
        Copy(hashed, state, isHashed: true);
    }

    /// <summary>Reads under the plain key; null if the provider refuses that key, or has the record of another key there.</summary>
    private async Task<GrainState<T>?> ReadPlainAsync<T>(Place place)
    {
        if (!typeof(T).IsAssignableTo(typeof(IKeyedRecord)))
        {
            return null;
        }

        // An outage or a damaged record must not pass for a refused key, which would start a balance anew. So the key must fail
        // every time, also for a record that never existed, while the hashed key works.
        for (var attempt = 0; attempt < 2; attempt++)
        {
            try
            {
                var plain = await ReadAsync<T>(place.State, place.Plain);
                return plain is { RecordExists: true, State: IKeyedRecord { GrainKey: { } owner } } && owner != place.Plain.Key.ToString() ? null : plain;
            }
            catch (Exception e) when (e is not (TimeoutException or OperationCanceledException))
            {
                Task probe = ReadAsync<T>("probe", place.Plain);
                await probe.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                if (probe.IsCompletedSuccessfully)
                {
                    throw;
                }

                await ReadAsync<T>(place.State, place.Hashed);
            }
        }

        return null;
    }

    private async Task<GrainState<T>> ReadAsync<T>(string stateName, GrainId id)
    {
        var state = new GrainState<T>(Activator.CreateInstance<T>());
        await inner.ReadStateAsync(stateName, id, state, CancellationToken.None);
        return state;
    }

    private readonly record struct Place(string State, GrainId Plain, GrainId Hashed);
}
