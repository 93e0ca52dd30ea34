using Throttle.Core.Time;
using Throttle.Silo.Stores;

namespace Throttle.Tests.Cluster.Stores;

public sealed class SpareThreadsTests
{
    private readonly VirtualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly TaskCompletionSource<int> _statement = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Cover_APromptStatement_AddsNoThread()
    {
        var covered = new SpareThreads(_time, _ => Assert.Fail("The pool has changed.")).CoverAsync(_statement.Task);

        _time.Advance(SpareThreads.LateAfter - TimeSpan.FromMilliseconds(1));
        _statement.SetResult(7);

        Assert.Equal(7, await covered);
    }

    [Fact]
    public async Task Cover_ALateStatement_AddsAThreadUntilItFails()
    {
        var spare = 0;
        var covered = new SpareThreads(_time, count => Interlocked.Add(ref spare, count)).CoverAsync(_statement.Task);

        _time.Advance(SpareThreads.LateAfter);
        await Eventually.IsTrueAsync(() => Volatile.Read(ref spare) == 1, "the pool has one more thread");
        _statement.SetException(new IOException());

        await Assert.ThrowsAsync<IOException>(() => covered);
        Assert.Equal(0, spare);
    }
}
