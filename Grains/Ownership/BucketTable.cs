using System.Collections.Concurrent;

namespace Throttle.Grains.Ownership;

/// <summary>The buckets of one rule or one space on this silo, by their keys. Safe for concurrent use.</summary>
/// <param name="owner">The first part of the grains' keys.</param>
/// <param name="room">The name of the buckets' share of the <see cref="BucketRoom"/>.</param>
internal sealed class BucketTable(string owner, string room)
{
    private const int MostChecked = 32;

    private readonly Lock _dropping = new();

    // The hand of the clock algorithm: the next bucket to check when room is short.
    private IEnumerator<KeyValuePair<string, IOwnedBucket>>? _next;

    public string Owner => owner;

    public string Room => room;

    public ConcurrentDictionary<string, IOwnedBucket> Buckets { get; } = new(StringComparer.Ordinal);

    /// <summary>Checks some buckets, and removes the first that can leave memory. Those in use leave only if no other can.</summary>
    public bool TryDrop(long now)
    {
        lock (_dropping)
        {
            for (var (i, ends) = (0, 0); i < 2 * MostChecked && ends < 3; i++)
            {
                _next ??= Buckets.GetEnumerator();
                if (!_next.MoveNext())
                {
                    _next.Dispose();
                    (_next, ends) = (null, ends + 1);
                }
                else if (_next.Current.Value.TryEnd(now, isUrgent: i >= MostChecked || ends == 2) && Buckets.TryRemove(_next.Current))
                {
                    return true;
                }
            }
        }

        return false;
    }
}
