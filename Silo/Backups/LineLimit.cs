using Throttle.Core.Budgets;
using Throttle.Server.Replay;

namespace Throttle.Silo.Backups;

/// <summary>Fails a reader that takes too many bytes for one line. The JSON reader would buffer all of them. The other stream stays open.</summary>
/// <param name="inner">The text.</param>
/// <param name="mostBytes">The size of a line that is sure to pass. The reader reads ahead, so one of twice this size may.</param>
internal sealed class LineLimit(Stream inner, long mostBytes) : ForwardStream(Null)
{
    private long _lines;
    private long _taken;

    /// <summary>The limit of this process. A line needs up to eight times its size while the reader's buffer grows.</summary>
    public static long OfProcess => Math.Min(256 << 20, MemoryBudget.Heap / 32);

    /// <summary>Notes that the reader has finished a line.</summary>
    public void EndLine() => (_lines, _taken) = (_lines + 1, 0);

    /// <exception cref="InvalidDataException">The line is too long.</exception>
    public override int Read(Span<byte> buffer)
    {
        var count = inner.Read(buffer);
        return (_taken += count) <= 2 * mostBytes
            ? count
            : throw new InvalidDataException($"line {_lines + 1} has more than {mostBytes >> 20} MiB, which is the most that the memory of this process allows.");
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => new(Read(buffer.Span));
}
