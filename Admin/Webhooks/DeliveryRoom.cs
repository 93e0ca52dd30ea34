using System.Collections.Concurrent;

namespace Throttle.Server.Webhooks;

/// <summary>Limits the concurrent deliveries, to each target and in total. Further deliveries wait in order.</summary>
/// <param name="max">The most concurrent deliveries in total.</param>
/// <param name="maxPerTarget">The most concurrent deliveries to one target.</param>
internal sealed class DeliveryRoom(int max, int maxPerTarget) : IDisposable
{
    private readonly SemaphoreSlim _all = new(max);
    private readonly ConcurrentDictionary<string, SemaphoreSlim> _targets = new(StringComparer.OrdinalIgnoreCase);
    private int _active;
    private int _waiting;

    /// <summary>The number of current deliveries.</summary>
    public int Active => Volatile.Read(ref _active);

    /// <summary>The number of deliveries that are due and wait because too many others are running.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Waits until the delivery may start. Dispose of the result at its end.</summary>
    /// <param name="target">Scheme, host and port.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async ValueTask<IDisposable?> EnterAsync(string target, CancellationToken cancellationToken)
    {
        // Wait for the target first, so that a delivery that waits for a slow target does not block deliveries to others.
        var own = _targets.GetOrAdd(target, static (_, most) => new SemaphoreSlim(most), maxPerTarget);
        Interlocked.Increment(ref _waiting);
        try
        {
            await own.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                await _all.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch
            {
                own.Release();
                throw;
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }

        Interlocked.Increment(ref _active);
        return new Place(this, own);
    }

    public void Dispose() => _all.Dispose();

    private sealed class Place(DeliveryRoom room, SemaphoreSlim target) : IDisposable
    {
        private int _isLeft;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isLeft, 1) == 0)
            {
                Interlocked.Decrement(ref room._active);
                room._all.Release();
                target.Release();
            }
        }
    }
}
