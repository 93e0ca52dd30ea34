using Throttle.Core.Rules;

namespace Throttle.Core.Audit;

/// <summary>
/// Recognizes changes that an audit log already has. After a lost answer, the first call, its repeats and a check in the background may all
/// report the same change, in any order. Not safe for concurrent use.
/// </summary>
internal sealed class RecordedChanges
{
    // Longer than any call, and shorter than the time for which a bucket remembers an id.
    private static readonly TimeSpan MaxOvertaking = TimeSpan.FromHours(1);

    private List<AuditEntry> _entries = [];

    /// <summary>Notes an entry that the log has.</summary>
    public void Add(AuditEntry entry)
    {
        _entries.Add(entry);
        if (_entries.Count > IAuditLog.MaxEntries)
        {
            _entries.RemoveAt(0);
        }
    }

    /// <summary>Notes an entry unless it is known, and returns whether the log should add it.</summary>
    /// <param name="entry">An entry with an identity.</param>
    /// <param name="isRepeat">Whether an earlier call made the change.</param>
    public bool TryAdd(AuditEntry entry, bool isRepeat)
    {
        var wasDropped = isRepeat && _entries.Count == IAuditLog.MaxEntries && entry.At < _entries[0].At;
        if (wasDropped || Has(entry, isRepeat))
        {
            return false;
        }

        Add(entry);
        return true;
    }

    /// <summary>Removes a customer from the entries.</summary>
    public void Erase(CustomerKeys customer) => _entries = _entries.ConvertAll(entry => entry.Without(customer));

    private bool Has(AuditEntry entry, bool isRepeat)
    {
        var place = _entries.FindLastIndex(known => known.Identity == entry.Identity);

        // A bucket accepts an id again when it has forgotten the id: after a long time, or by a reset or a purge.
        return place >= 0 && (isRepeat || (entry.At - _entries[place].At < MaxOvertaking && _entries.FindIndex(place + 1, Resets) < 0));

        bool Resets(AuditEntry later) => later.Rule == entry.Rule && (later.Action == AuditActions.Purge || (later.Action == AuditActions.Reset && later.Key == entry.Key));
    }
}
