using Throttle.Grains.Ownership;
using Throttle.Grains.Snapshots;

namespace Throttle.Tests.Cluster.Membership;

public sealed class SpillFileTests
{
    [Fact]
    public void Snapshot_InPartsOfAnyLength_HasItsBytesInEverySlice()
    {
        var whole = Enumerable.Range(0, 60).Select(value => (byte)value).ToArray();
        using var bytes = new SnapshotBytes(new SpillFile(mostInMemory: 20));
        foreach (var range in new[] { 0..0, 0..1, 1..15, 15..15, 15..16, 16..45, 45..60, 60..60 })
        {
            bytes.Append(whole[range]);
        }

        for (var start = 0; start < whole.Length; start++)
        {
            for (var length = 0; length <= whole.Length; length++)
            {
                Assert.Equal(whole.Skip(start).Take(length), bytes.Slice(start, length));
            }
        }
    }

    [Fact]
    public void Pieces_KeptAndReleasedInAnyOrder_HaveTheirBytesWithinTheBound()
    {
        const int Bound = 5_000;
        var random = new Random(7);
        var spill = new SpillFile(Bound);
        var kept = new List<(SpillFile.Piece Piece, byte[] Bytes)>();

        for (var step = 0; step < 5_000; step++)
        {
            if (kept.Count == 0 || random.Next(2) == 0)
            {
                var bytes = new byte[random.Next(1_500)];
                random.NextBytes(bytes);
                kept.Add((spill.Keep([.. bytes]), bytes));
            }
            else
            {
                ReadAndRelease(random.Next(kept.Count));
            }

            Assert.InRange(kept.Sum(one => one.Piece.BytesInMemory), 0, Bound);
        }

        while (kept.Count > 0)
        {
            ReadAndRelease(0);
        }

        void ReadAndRelease(int index)
        {
            var (piece, bytes) = kept[index];
            var start = random.Next(bytes.Length);
            var read = new byte[piece.Length - start];
            piece.Read(start, read);
            Assert.Equal(bytes[start..], read);
            piece.Release();
            kept.RemoveAt(index);
        }
    }
}
