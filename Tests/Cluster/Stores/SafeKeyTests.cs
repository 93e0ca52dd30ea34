using Orleans.Storage;
using Throttle.Grains.Storage;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>Keys in the provider of an own silo. Using the provider directly is what a silo of version 0.1.0 does.</summary>
public sealed class SafeKeyTests
{
    private readonly NarrowProvider _provider = new();
    private readonly IGrainStorage _safe;

    public SafeKeyTests() => _safe = SafeKeyStorage.Around(_provider);

    [Fact]
    public async Task Keys_OfAnyKind_StayApartAndAreInTheirRecords()
    {
        foreach (var (i, key) in RecordsContract.OddKeys.Index())
        {
            Assert.Null(await SwapAsync(_safe, key, i));
        }

        foreach (var (i, key) in RecordsContract.OddKeys.Index())
        {
            Assert.Equal($"rule/{key}", (await StoreOf(_safe, key).ReadAsync())!.GrainKey);
            Assert.Equal(i, await SwapAsync(_safe, key, null));
            Assert.Null(await SwapAsync(_safe, key, 1));
        }
    }

    [Theory]
    [InlineData("ann_1@example.com|2001:db8::1", 0, 1)]
    [InlineData("", 195, 1)]
    [InlineData("", 196, 2)]
    [InlineData("team/7", 0, 2)]
    public async Task NewKey_NeedsASecondReadOnlyIfItIsUnusual(string key, int length, int reads)
    {
        await SwapAsync(_safe, key.PadRight(length, 'x'), 1);

        Assert.Equal(reads, _provider.Reads);
    }

    [Fact]
    public async Task OldRecord_MovesAtItsNextWrite()
    {
        await SwapAsync(_provider, "team/7", 2);
        var stale = StoreOf(_safe, "team/7");
        await stale.ReadAsync();

        Assert.Equal(2, await SwapAsync(_safe, "team/7", 3));
        await Assert.ThrowsAsync<InconsistentStateException>(() => stale.WriteAsync(new()));
        Assert.Equal(3, await SwapAsync(_safe, "team/7", null));
        Assert.Null(await SwapAsync(_safe, "team/7", null));
    }

    [Fact]
    public async Task OldRecord_OfTwoKeys_IsInheritedByBoth()
    {
        await SwapAsync(_provider, "team_7", 5);

        Assert.Equal(5, await SwapAsync(_safe, "team/7", 4));
        Assert.Equal(5, await SwapAsync(_safe, "team_7", 3));
        Assert.Equal(4, await SwapAsync(_safe, "team/7", null));
        Assert.Equal(3, await SwapAsync(_safe, "team_7", null));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(100)]
    public async Task OldRecord_DuringAnOutage_IsNeverTakenForMissing(int failures)
    {
        await SwapAsync(_provider, "team/7", 5);
        _provider.Fails = read => read > 2 && read <= 2 + failures;

        var thrown = await Record.ExceptionAsync(async () => Assert.Equal(5, await SwapAsync(_safe, "team/7", 4)));

        Assert.Equal(failures == 2 ? null : typeof(IOException), thrown?.GetType());
    }

    private static RecordStore<BucketRecord> StoreOf(IGrainStorage storage, string key) => new(storage, "bucket", RecordsContract.Name(key).GrainId, (_, _) => false);

    /// <summary>Writes a number, or clears the record, and returns the number before.</summary>
    private static async Task<long?> SwapAsync(IGrainStorage storage, string key, long? number)
    {
        var store = StoreOf(storage, key);
        var before = await store.ReadAsync();
        await (number is null ? store.ClearAsync() : store.WriteAsync(new() { Sequence = number.Value }));
        return before?.Sequence;
    }

    /// <summary>Refuses long keys and control characters, merges keys as Azure Table does, and keeps the tag of a cleared record.</summary>
    private sealed class NarrowProvider : IGrainStorage
    {
        private readonly Dictionary<string, (object? State, string? Tag)> _rows = [];

        public int Reads { get; private set; }

        public Func<int, bool> Fails { get; set; } = _ => false;

        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            var row = Fails(++Reads) ? throw new IOException() : _rows.GetValueOrDefault(KeyOf(stateName, grainId));
            (grainState.State, grainState.ETag, grainState.RecordExists) = ((T?)row.State ?? Activator.CreateInstance<T>(), row.Tag, row.State is not null);
            return Task.CompletedTask;
        }

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => PutAsync(KeyOf(stateName, grainId), grainState, grainState.State);

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => PutAsync(KeyOf(stateName, grainId), grainState, null);

        private static string KeyOf(string stateName, GrainId grainId) => $"{stateName}/{grainId}" is { Length: <= 255 } key && !key.Any(char.IsControl)
            ? key.Replace('/', '_').Replace('#', '_').Replace('?', '_').Replace('\\', '_').TrimEnd()
            : throw new ArgumentException("The key is not valid.");

        private Task PutAsync<T>(string key, IGrainState<T> state, object? value)
        {
            state.ETag = _rows.GetValueOrDefault(key).Tag == state.ETag ? $"{Guid.NewGuid()}" : throw new InconsistentStateException();
            (_rows[key], state.RecordExists) = ((value, state.ETag), value is not null);
            return Task.CompletedTask;
        }
    }
}
