using System.Buffers;
using Microsoft.AspNetCore.Connections;

namespace Throttle.Server.Hosting;

/// <summary>Gives Kestrel ordinary arrays as buffers, instead of pinned ones.</summary>
/// <remarks>
/// Under a heap limit, the collector can commit all memory for ordinary objects. A pinned array then fails with an
/// <see cref="OutOfMemoryException"/>, although half of the heap is free.
/// </remarks>
internal sealed class UnpinnedBuffers : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    public override int MaxBufferSize => 4096;

    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    // Kestrel expects a whole block when it asks for 0 bytes.
    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => Shared.Rent(Math.Max(minBufferSize, MaxBufferSize));

    protected override void Dispose(bool disposing)
    {
    }
}
