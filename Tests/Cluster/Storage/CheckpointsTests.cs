using Throttle.Silo.Data;

namespace Throttle.Tests.Cluster.Storage;

public sealed class CheckpointsTests
{
    private const int LongLog = Checkpoints.MostPagesToWaitFor + 1;

    [Theory]
    [InlineData(1, 10, 2)]
    [InlineData(100, Checkpoints.UsualPages - 1, 0)]
    [InlineData(100, Checkpoints.UsualPages, 256)]
    [InlineData(1, LongLog, 1)]
    public void Transactions_CopyTheLogWhenItIsDue(int changes, int pages, int expected)
    {
        var copies = 0;
        using (var checkpoints = new Checkpoints(() => copies++, () => { }))
        {
            for (var i = 0; i < 256; i++)
            {
                checkpoints.AfterTransaction(changes, pages);
            }
        }

        Assert.Equal(expected, copies);
    }

    [Fact]
    public void Transactions_DuringTheSlowCopyOfALongLog_GoOn()
    {
        using var written = new ManualResetEventSlim();
        var overtaken = new List<bool>();
        using (var checkpoints = new Checkpoints(CopySlowly, () => { }))
        {
            checkpoints.AfterTransaction(1, LongLog);
            checkpoints.AfterTransaction(1, LongLog + Checkpoints.PagesBetweenPasses);
            written.Set();
        }

        Assert.Equal([true], overtaken);

        int CopySlowly()
        {
            overtaken.Add(written.Wait(Patience.OfTest));
            return 0;
        }
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(LongLog - 1, 2)]
    public void LongLog_WaitsForOwnReads_UnlessAnotherProcessKeepsIt(int copied, int expected)
    {
        var waits = 0;
        using (var checkpoints = new Checkpoints(() => copied, () => waits++))
        {
            checkpoints.AfterTransaction(1, LongLog);
        }

        Assert.Equal(expected, waits);
    }
}
