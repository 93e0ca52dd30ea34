using Throttle.Grains.Storage;
using Throttle.Grains.Stores;

namespace Throttle.Tests.Cluster.Stores;

public sealed class StoreCircuitTests
{
    private static readonly RecordName Name = new("bucket", "type", "rule/1");
    private readonly Store _store = new();
    private readonly StoreCircuit _circuit;

    public StoreCircuitTests() => _circuit = new(_store, "Redis at db", patience: 4);

    [Fact]
    public async Task Store_Silent_FailsAtOnceUntilAProbeIsAnswered()
    {
        _store.Read = new TaskCompletionSource<RawRecord?>().Task;
        var waiting = _circuit.ReadAsync(Name);
        Tick(4);
        Assert.Equal((false, null), (waiting.IsCompleted, _circuit.Problem));

        Tick(1);
        await Assert.ThrowsAsync<IOException>(() => waiting);
        Assert.True(_circuit.WriteAsync(Name, null, []).IsFaulted);
        ApprovedMessages.Expect("store silent", _circuit.Problem);

        _store.Read = Task.FromResult<RawRecord?>(null);
        Tick(2);
        Assert.Equal((null, "tag"), (_circuit.Problem, await _circuit.WriteAsync(Name, null, [])));
    }

    [Fact]
    public async Task Write_AnsweredAfterTheCircuitOpened_ClosesIt()
    {
        var late = new TaskCompletionSource<string?>();
        (_store.Read, _store.Write) = (new TaskCompletionSource<RawRecord?>().Task, late.Task);
        var waiting = _circuit.WriteAsync(Name, null, []);
        Tick(5);
        await Assert.ThrowsAsync<IOException>(() => waiting);

        // Outside the test's synchronization context, the circuit hears of the answer before this call returns.
        await Task.Run(() => late.SetResult("tag"));
        Tick(1);

        Assert.Null(_circuit.Problem);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Store_Full_IsReportedUntilAWriteSucceedsOrNoneIsTried(bool writes)
    {
        _store.Write = Task.FromException<string?>(new IOException("Full."));
        await Assert.ThrowsAsync<IOException>(() => _circuit.WriteAsync(Name, null, []));
        Tick(StoreCircuit.WriteFailureTicks);
        Assert.Equal((true, "Full."), (await _circuit.DeleteAsync(Name, "tag"), _circuit.Problem));

        _store.Write = Task.FromResult<string?>("tag");
        await (writes ? _circuit.WriteAsync(Name, null, []) : Task.Run(_circuit.Tick));

        Assert.Null(_circuit.Problem);
    }

    [Fact]
    public async Task Batcher_CallsDuringABatch_ShareTheNextAndFailAlone()
    {
        var (started, release, sizes) = (new TaskCompletionSource(), new TaskCompletionSource(), new List<int>());
        var batcher = new Batcher<int, int>(async calls =>
        {
            sizes.Add(calls.Length);
            started.TrySetResult();
            await release.Task;
            return calls[0] < 0 ? throw new IOException() : calls;
        });
        var failing = batcher.RunAsync(-1);
        await started.Task;
        var later = Task.WhenAll(Enumerable.Range(0, 1_001).Select(i => batcher.RunAsync(i)));

        release.SetResult();

        await Assert.ThrowsAsync<IOException>(() => failing);
        Assert.Equal(Enumerable.Range(0, 1_001), await later);
        Assert.Equal([1, 1_000, 1], sizes);
    }

    private void Tick(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _circuit.Tick();
        }
    }

    private sealed class Store : IRecords
    {
        public Task<RawRecord?> Read { get; set; } = Task.FromResult<RawRecord?>(null);

        public Task<string?> Write { get; set; } = Task.FromResult<string?>("tag");

        public Task<RawRecord?> ReadAsync(RecordName name) => Read;

        public Task<string?> WriteAsync(RecordName name, string? expected, byte[] value) => Write;

        public Task<bool> DeleteAsync(RecordName name, string expected) => Task.FromResult(true);

        public Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count) => throw new NotSupportedException();
    }
}
