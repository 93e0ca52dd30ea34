using Throttle.Grains.Ownership;

namespace Throttle.Tests.Cluster.Membership;

public sealed class SpillFileTests
{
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
