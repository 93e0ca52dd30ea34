using System.Runtime.InteropServices;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>The requests and receipts that one bucket remembers by their ids, until their time is over or they are too many.</summary>
/// <param name="expiredUntil">See <see cref="ExpiredUntil"/>.</param>
internal sealed class RememberedIds(long expiredUntil = 0)
{
    /// <summary>The most requests of a bucket that are neither settled nor declared as holds, while the process has plenty of room.</summary>
    public const int MaxOpen = 10 * RequestId.MaxPerBucket;

    /// <summary>The memory of a stored entry, whose earlier forms stay on their pages for a while.</summary>
    public const int PagedEntryBytes = 500;

    // An entry with its places in the tables.
    private const int EntryBytes = 320;

    private readonly Dictionary<Guid, LedgerEntry> _byId = [];

    // Each group has a bound of its own, so that a flood of one kind pushes out no other.
    private readonly Group?[] _groups = new Group?[(int)GroupName.Count];

    // Null until a hold is first looked for, because most requests with an id are never settled.
    private Dictionary<Guid, RequestEntry>? _bySecret;

    // The replaced requests, by each of their calls.
    private Dictionary<long, RequestEntry>? _replaced;

    // No entry is due before this instant.
    private long _dueAt = Ticks.Never;
    private int _returning;

    // Null after the request that ends last has left, until somebody asks.
    private long? _quotaRequestsEndAt = 0;

    private enum GroupName
    {
        Holds,
        Open,
        Ended,
        Transfers,
        Returns,
        Refunds,
        Resets,
        Count,
    }

    public bool IsEmpty => _byId.Count == 0;

    public int RequestCount { get; private set; }

    /// <summary>An estimate of the memory of all entries.</summary>
    public long Bytes => (long)_byId.Count * (Unpaged is null ? EntryBytes : PagedEntryBytes);

    public bool HasReceipts => _byId.Count > RequestCount;

    /// <summary>Whether <see cref="CopyLasting"/> would find an entry.</summary>
    public bool HasLasting => All.Any(IsLasting);

    /// <summary>The number of credits and debits.</summary>
    public int TransferCount => _groups[(int)GroupName.Transfers]?.Count ?? 0;

    public IReadOnlyCollection<LedgerEntry> All => _byId.Values;

    /// <summary>Grows with each change that storage must learn.</summary>
    public long Version { get; private set; }

    /// <summary>Whether the owner is short of room. The bucket then keeps fewer open requests, and no expired ones.</summary>
    public bool IsCrowded { get; set; }

    /// <summary>The instant for the owner's timer, in ticks. Only permits must come back on time; other entries share a wake-up each second.</summary>
    public long WakeAt => _returning > 0 ? _dueAt : Ticks.Add(_dueAt, (Ticks.PerSecond - (_dueAt % Ticks.PerSecond)) % Ticks.PerSecond);

    /// <summary>An instant by which every entry is forgotten, in ticks. Settled ones are forgotten sooner.</summary>
    public long LastEndAt { get; private set; }

    /// <summary>The instant by which every request to a limit that refills is forgotten, in ticks.</summary>
    public long QuotaRequestsEndAt => _quotaRequestsEndAt ??= All.Select(QuotaEndOf).DefaultIfEmpty().Max();

    /// <summary>The end of every request up to this instant was handled. Saving this one number keeps a hold from being refunded twice.</summary>
    public long ExpiredUntil { get; private set; } = expiredUntil;

    /// <summary>
    /// The latest form of each entry that changed since the owner last moved it to a page in storage, even if it was forgotten since. Null if the
    /// owner stores no pages.
    /// </summary>
    public Dictionary<Guid, LedgerEntry>? Unpaged { get; set; }

    /// <summary>Returns an instant by which at least half of the entries are due, and every open request.</summary>
    public long HalfDueAt()
    {
        var median = All.Select(entry => entry.DueAt).Order().ElementAt(All.Count / 2);
        var lastOpen = All.Max(entry => entry is RequestEntry { State: RequestState.Open } ? entry.DueAt : 0);
        return Math.Max(median, lastOpen);
    }

    public LedgerEntry? Find(Guid id) => _byId.GetValueOrDefault(id);

    /// <summary>Finds the latest request with an id, unless the call belongs to one that it has replaced.</summary>
    public RequestEntry? FindByCall(Guid id, long call)
    {
        var latest = Find(id) as RequestEntry;
        return latest?.Calls.Contains(call) == true ? latest : _replaced?.GetValueOrDefault(call) ?? latest;
    }

    public RequestEntry? FindBySecret(Guid secret)
    {
        if (_bySecret is null)
        {
            _bySecret = [];
            foreach (var request in _byId.Values.OfType<RequestEntry>().Where(request => request.Secret != default))
            {
                _bySecret[request.Secret] = request;
            }
        }

        return _bySecret.GetValueOrDefault(secret);
    }

    /// <summary>Returns the entries that outlive a reset of the use; null for none.</summary>
    /// <remarks>The repeat of a refund or a reset must not change the new count, and a balance is not reset.</remarks>
    public RememberedIds? CopyLasting()
    {
        RememberedIds? copy = null;
        foreach (var entry in All.Where(IsLasting))
        {
            copy ??= new();
            copy.Set(entry);
        }

        return copy;
    }

    /// <summary>Whether this is the latest form of an entry that is still remembered.</summary>
    public bool IsPresent(LedgerEntry entry) => ReferenceEquals(Find(entry.Id), entry);

    /// <summary>Adds an entry, or replaces the one with the same id.</summary>
    public void Set(LedgerEntry entry)
    {
        // Storage tells open requests from expired ones by their end alone, also if they came from another bucket.
        if (entry is RequestEntry { State: RequestState.Expired })
        {
            ExpiredUntil = Math.Max(ExpiredUntil, entry.EndsAt);
        }
        else if (entry is RequestEntry { State: RequestState.Open } && entry.EndsAt <= ExpiredUntil)
        {
            entry = entry with { EndsAt = ExpiredUntil + 1 };
        }

        Add(entry);
        Unpaged?[entry.Id] = entry;
        Version++;
    }

    /// <summary>Keeps an expired request whose id a new one has taken, for a late settlement or withdrawal.</summary>
    public void KeepReplaced(RequestEntry expired)
    {
        if (expired.Secret != default && !IsCrowded)
        {
            Set(expired with { Id = expired.Secret });
        }
    }

    /// <summary>Forgets the entries that are due, up to the next open request. That one is removed and returned, so that it can expire.</summary>
    public RequestEntry? TakeDue(long now)
    {
        if (now < _dueAt)
        {
            return null;
        }

        var dueAt = Ticks.Never;
        foreach (var group in _groups)
        {
            while (group is not null && group.ByTime.TryPeek(out var next, out var at))
            {
                // An entry that was replaced and put back has two places, and its expiry outdates the second one.
                var isPresent = IsPresent(next) && at == next.DueAt;
                if (isPresent && at > now)
                {
                    dueAt = Math.Min(dueAt, at);
                    break;
                }

                group.ByTime.Dequeue();
                if (isPresent && Remove(next) is RequestEntry { State: RequestState.Open } open)
                {
                    ExpiredUntil = Math.Max(ExpiredUntil, open.EndsAt);
                    return open;
                }
            }
        }

        _dueAt = dueAt;
        Trim();
        return null;
    }

    /// <summary>Keeps a request that has just expired, for a late settlement.</summary>
    public void KeepExpired(RequestEntry request, long now)
    {
        Version += request.ReturnsAtEnd ? 1 : 0;
        if (request.DueAt > now && !IsCrowded)
        {
            Add(request);
        }
    }

    private static GroupName GroupOf(LedgerEntry entry) => entry switch
    {
        RequestEntry { HasEnded: false } and ({ IsHold: true } or { ReturnsAtEnd: true }) => GroupName.Holds,
        RequestEntry { State: RequestState.Open } => GroupName.Open,
        RequestEntry => GroupName.Ended,
        ReceiptEntry { Kind: ReceiptKind.Transfer } => GroupName.Transfers,
        ReceiptEntry { IsOfReturn: true } => GroupName.Returns,
        ReceiptEntry { Kind: ReceiptKind.Refund } => GroupName.Refunds,
        _ => GroupName.Resets,
    };

    private static bool IsLasting(LedgerEntry entry) => entry is ReceiptEntry or RequestEntry { IsOfBalance: true };

    private static long QuotaEndOf(LedgerEntry entry) => entry is RequestEntry { IsOfBalance: false } ? entry.ForgottenAt : 0;

    /// <summary>Returns the number of entries beyond which the one that ends first is forgotten. Holds and purchases are refused instead.</summary>
    private int BoundOf(GroupName name) => name switch
    {
        GroupName.Open => IsCrowded ? RequestId.MaxPerBucket : MaxOpen,
        GroupName.Ended => RequestId.MaxPerBucket,
        GroupName.Returns or GroupName.Refunds or GroupName.Resets => Limits.MaxCreditIds,
        _ => int.MaxValue,
    };

    private void Add(LedgerEntry entry)
    {
        ref var place = ref CollectionsMarshal.GetValueRefOrAddDefault(_byId, entry.Id, out _);
        if (place is not null)
        {
            Count(place, -1);
        }

        place = entry;
        var name = GroupOf(entry);
        var group = _groups[(int)name] ??= new();

        // An entry that was replaced stays in its queue until its time, unless such entries become the majority.
        if (group.ByTime.Count > (2 * group.Count) + 64)
        {
            group.ByTime = new(group.ByTime.UnorderedItems.Where(item => IsPresent(item.Element)));
        }

        group.ByTime.Enqueue(entry, entry.DueAt);
        (_dueAt, LastEndAt) = (Math.Min(_dueAt, entry.DueAt), Math.Max(LastEndAt, entry.ForgottenAt));
        Count(entry, 1);
        while (group.Count > BoundOf(name))
        {
            if (group.ByTime.Dequeue() is var first && IsPresent(first))
            {
                Remove(first);
            }
        }
    }

    /// <summary>Frees the tables of a burst, which a single lasting receipt would otherwise keep for weeks.</summary>
    private void Trim()
    {
        if (_byId.Capacity <= 4 * (_byId.Count + 2))
        {
            return;
        }

        _byId.TrimExcess();
        _bySecret?.TrimExcess();
        _replaced?.TrimExcess();
        foreach (var group in _groups)
        {
            group?.ByTime.TrimExcess();
        }
    }

    private LedgerEntry Remove(LedgerEntry entry)
    {
        _byId.Remove(entry.Id);
        Count(entry, -1);
        return entry;
    }

    private void Count(LedgerEntry entry, int change)
    {
        _groups[(int)GroupOf(entry)]!.Count += change;
        if (entry is not RequestEntry request)
        {
            return;
        }

        if (QuotaEndOf(request) >= _quotaRequestsEndAt)
        {
            _quotaRequestsEndAt = change > 0 ? QuotaEndOf(request) : null;
        }

        RequestCount += change;
        _returning += request is { State: RequestState.Open, ReturnsAtEnd: true } ? change : 0;
        if (change < 0)
        {
            _bySecret?.Remove(request.Secret);
        }
        else if (request.Secret != default)
        {
            _bySecret?[request.Secret] = request;
        }

        if (request.IsReplaced)
        {
            CountReplaced(request, change);
        }
    }

    private void CountReplaced(RequestEntry request, int change)
    {
        _replaced ??= [];
        foreach (var call in request.Calls.All)
        {
            if (change < 0)
            {
                _replaced.Remove(call);
            }
            else
            {
                _replaced[call] = request;
            }
        }
    }

    private sealed class Group
    {
        public PriorityQueue<LedgerEntry, long> ByTime { get; set; } = new();

        public int Count { get; set; }
    }
}
