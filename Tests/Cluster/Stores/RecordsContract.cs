using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Storage;
using Throttle.Grains.Storage;
using Throttle.Grains.Stores;
using Throttle.Grains.Upkeep;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>The behaviour of every store. Each public method is a case, and gets an empty store.</summary>
internal sealed class RecordsContract(IRecords records)
{
    public static readonly string[] OddKeys =
    [
        "", "a", "A", "a ", "a\0", "a\0b", "a\tb", "a\r\n", "team/7", "team_7", "team#7", "a/bucket", "a*", "a?", "a[b]", "a\\", "a%", "{a}", "'; --", "é", "e\u0301", "😀",
        .. Enumerable.Range(970, 30).Select(length => new string('x', length)), Noise(5_000) + "1", Noise(5_000) + "2",
    ];

    public static readonly Serializer Binary = new ServiceCollection().AddSerializer().BuildServiceProvider().GetRequiredService<Serializer>();
    public static readonly OrleansGrainStorageSerializer Serializer = new(Binary);

    private static readonly RecordName One = Name("1");
    private readonly RecordStorage _storage = new(records, new(Binary, other: null));

    public static RecordName Name(string key) => new("bucket", RecordNames.QueueGrain, $"rule/{key}");

    /// <param name="use">Opens the empty store of a service id, and runs a case on it.</param>
    public static async Task RunAsync(Func<string, Func<IRecords, Task>, Task> use)
    {
        var cases = typeof(RecordsContract).GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly);
        Assert.NotEmpty(cases);
        foreach (var (number, test) in cases.Index())
        {
            await use($"s{number}", store => (Task)test.Invoke(new RecordsContract(store), null)!);
        }
    }

    public async Task Change_WithAnotherTag_ChangesNothing()
    {
        var old = (await records.WriteAsync(One, null, [1]))!;
        var tag = (await records.WriteAsync(One, old, [2]))!;

        Assert.Null(await records.WriteAsync(One, null, [3]));
        Assert.Null(await records.WriteAsync(One, old, [3]));
        Assert.False(await records.DeleteAsync(One, old));
        var found = (await records.ReadAsync(One))!;
        Assert.Equal((One, tag, 2), (found.Name, found.Tag, found.Value.Single()));

        Assert.True(await records.DeleteAsync(One, tag));
        Assert.False(await records.DeleteAsync(One, tag));
        Assert.Null(await records.WriteAsync(One, tag, [4]));
        Assert.Null(await records.ReadAsync(One));
        Assert.DoesNotContain(await records.WriteAsync(One, null, [5]), new[] { old, tag, null });
    }

    public async Task Changes_OfOneRecordAtOnce_HaveOneWinner()
    {
        var tags = await Task.WhenAll(Enumerable.Range(0, 50).Select(i => records.WriteAsync(One, null, [(byte)i])));
        var tag = Assert.Single(tags.OfType<string>());
        Assert.Equal(Array.IndexOf(tags, tag), (await records.ReadAsync(One))!.Value[0]);

        var changes = await Task.WhenAll(Enumerable.Range(0, 50).Select(async i =>
            i % 2 == 0 ? await records.WriteAsync(One, tag, [1]) is not null : await records.DeleteAsync(One, tag)));
        Assert.Single(changes, isMade => isMade);
    }

    public async Task Keys_OfAnyKind_StayApartAndAreListed()
    {
        await Task.WhenAll(OddKeys.Select((key, i) => records.WriteAsync(Name(key), null, [(byte)i])));
        RecordName[] others = [Name("a") with { State = "work" }, Name("a") with { Type = RecordNames.TokenGrain }, Name("a") with { Key = "rule2/a" }];
        await Task.WhenAll(others.Select(name => records.WriteAsync(name, null, [255])));

        foreach (var (i, key) in OddKeys.Index())
        {
            Assert.Equal(i, (await records.ReadAsync(Name(key)))!.Value.Single());
            Assert.Equal(OddKeys.Where(other => other.StartsWith(key, StringComparison.Ordinal)).Select(Name).ToHashSet(), await ScanAsync(Name(key), 1_000));
        }

        Assert.Equal(OddKeys.Select(Name).Concat(others).ToHashSet(), await ScanAsync(null, 1));
        await Assert.ThrowsAsync<FormatException>(() => records.ScanAsync(null, "no cursor!", 1));
    }

    public async Task Records_ManyOrLarge_AreKept()
    {
        var values = Enumerable.Range(0, 2_100).Select(i => i < 3 ? new byte[3 << 20] : BitConverter.GetBytes(i)).ToArray();
        var tags = await Task.WhenAll(values.Select((value, i) => records.WriteAsync(Name($"{i}"), null, value)));

        var found = await Task.WhenAll(values.Select((_, i) => records.ReadAsync(Name($"{i}"))));
        Assert.All(found, (record, i) => Assert.True(record!.Value.AsSpan().SequenceEqual(values[i])));
        Assert.Equal(values.Length, (await ScanAsync(null, 700)).Count);
        Assert.DoesNotContain(false, await Task.WhenAll(tags.Select((tag, i) => records.DeleteAsync(Name($"{i}"), tag!))));
        Assert.Empty(await ScanAsync(null, 700));
    }

    public async Task Scan_OfLargeQueues_HasBoundedPagesAndEveryRecord()
    {
        var names = Enumerable.Range(0, 40).Select(i => new RecordName(RecordNames.Work, RecordNames.QueueGrain, $"mail/a b{i}")).ToHashSet();
        await Task.WhenAll(names.Select(name => records.WriteAsync(name, null, new byte[1 << 20])));

        var pages = await records.PagesAsync(null, default).Select(page => page.Select(record => record.Name).ToArray()).ToArrayAsync();

        Assert.All(pages, page => Assert.InRange(page.Length, 0, 12));
        Assert.Equal(names, pages.SelectMany(page => page).ToHashSet());
    }

    public async Task State_ChangedOrCut_IsDamagedAndCanBeCleared()
    {
        var store = new RecordStore<BucketRecord>(_storage, One.State, One.GrainId, (_, _) => false);
        await store.WriteAsync(new() { RulesVersion = 70_007 });
        var whole = (await records.ReadAsync(One))!.Value;
        var flipped = whole.Select((_, at) => whole.Select((b, i) => (byte)(i == at ? b ^ (1 << (at % 8)) : b)).ToArray());

        // Without exactly its trailer, the value is a whole record of version 0.1.0.
        var cut = Enumerable.Range(0, whole.Length - 5).Select(length => whole[..length]);

        // An empty value is the form in which Orleans' provider stores a cleared record.
        cut = cut.Where(value => value.Length > 0 || records is not Persistence.Redis.ProviderRecords);
        foreach (var value in flipped.Concat(cut).Append(RecordChecksum.Seal(Name("2"), whole.AsSpan(..^5))))
        {
            Assert.NotNull(await records.WriteAsync(One, store.Etag, value));
            await Assert.ThrowsAsync<DamagedRecordException>(store.ReadAsync);
        }

        await store.ClearAsync();
        Assert.Null(await store.ReadAsync());
    }

    public async Task State_WithOrWithoutChecksum_IsReadByBothVersions()
    {
        await records.WriteAsync(One, null, Serializer.Serialize(new BucketRecord { RulesVersion = 7 }).ToArray());
        var state = new GrainState<BucketRecord>();
        await _storage.ReadStateAsync(One.State, One.GrainId, state);
        var stale = new GrainState<BucketRecord>(new(), state.ETag);

        state.State!.RulesVersion++;
        await _storage.WriteStateAsync(One.State, One.GrainId, state);

        Assert.Equal(8, Serializer.Deserialize<BucketRecord>(new BinaryData((await records.ReadAsync(One))!.Value))!.RulesVersion);
        await Assert.ThrowsAsync<InconsistentStateException>(() => _storage.WriteStateAsync(One.State, One.GrainId, stale));
        await Assert.ThrowsAsync<InconsistentStateException>(() => _storage.ClearStateAsync(One.State, One.GrainId, stale));
    }

    /// <summary>Returns a text that no store can compress.</summary>
    private static string Noise(int length) => new(new Random(1).GetItems<char>([.. Enumerable.Range(0x4E00, 5_000).Select(c => (char)c)], length));

    private async Task<HashSet<RecordName>> ScanAsync(RecordName? prefix, int count)
    {
        var page = await records.ScanAsync(prefix, null, count);
        var names = page.Records.Select(record => record.Name).ToHashSet();
        for (var pages = 0; page.Next is not null; pages++)
        {
            Assert.InRange(pages, 0, 10_000);
            page = await records.ScanAsync(prefix, page.Next, count);
            names.UnionWith(page.Records.Select(record => record.Name));
        }

        return names;
    }
}
