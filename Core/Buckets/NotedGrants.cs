using System.Diagnostics.CodeAnalysis;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>The requests and receipts that one bucket remembers by their ids.</summary>
internal sealed class NotedGrants
{
    /// <summary>The most requests of a bucket that are neither settled nor declared as holds, while the process has plenty of room.</summary>
    public const int MaxOpen = 10 * RequestId.MaxPerBucket;

    // Counts the requests in memory, also of buckets that were dropped, until the memory is free.
    private static long _inProcess;

    private readonly Dictionary<Guid, NotedGrant> _byId = [];
    private readonly Dictionary<Guid, NotedGrant> _bySecret = [];

    // Each kind has a bound of its own, so that a flood of one kind pushes out no other. Open holds and receipts have none.
    private readonly Kind _kept = new();
    private readonly Kind _open = new();
    private readonly Kind _ended = new();
    private int _requests;
    private bool _isCounted = true;

    ~NotedGrants() => LeaveProcessCount();

    /// <summary>Whether this process has no room for more requests.</summary>
    public static bool IsProcessFull => Interlocked.Read(ref _inProcess) >= RequestId.MaxPerProcess;

    public bool IsEmpty => _byId.Count == 0;

    public bool HasReceipts => _byId.Count > _requests;

    public IReadOnlyCollection<NotedGrant> All => _byId.Values;

    /// <summary>Another object after each change, by which a stored state is recognized as the latest one.</summary>
    public object Version { get; private set; } = new();

    /// <summary>The instant at which the next request ends or is forgotten, in ticks.</summary>
    public long NextEndAt => Math.Min(_kept.NextAt, Math.Min(_open.NextAt, _ended.NextAt));

    /// <summary>An instant by which every note is forgotten, in ticks. Settled ones are forgotten sooner.</summary>
    public long LastEndAt { get; private set; }

    /// <summary>The end of every request up to this instant was handled. Saving this one number keeps a hold from being refunded twice.</summary>
    public long ExpiredUntil { get; set; }

    /// <summary>
    /// The latest form of each note that changed since the owner last moved it to a page in storage, even if it was forgotten since. Null if the
    /// owner stores no pages.
    /// </summary>
    public Dictionary<Guid, NotedGrant>? Unpaged { get; set; }

    private static bool IsProcessCrowded => Interlocked.Read(ref _inProcess) >= RequestId.MaxPerProcess / 4;

    public NotedGrant? Find(Guid id) => _byId.GetValueOrDefault(id);

    public NotedGrant? FindBySecret(Guid secret) => _bySecret.GetValueOrDefault(secret);

    /// <summary>Whether this is the latest form of a note that is still remembered.</summary>
    public bool IsPresent(NotedGrant noted) => ReferenceEquals(Find(noted.Request.Id), noted);

    /// <summary>Adds a note, or replaces the one with the same id.</summary>
    public void Set(NotedGrant noted)
    {
        if (Find(noted.Request.Id) is { } before)
        {
            Remove(before);
        }

        noted = noted.IsExpired || noted.EndsAt > ExpiredUntil ? noted : noted with { EndsAt = ExpiredUntil + 1 };
        Add(noted);
        Unpaged?[noted.Request.Id] = noted;
        Version = new();
    }

    /// <summary>Ends and forgets the notes that are due or too many, up to the next one whose permits must come back.</summary>
    public bool TryExpireNext(long now, [NotNullWhen(true)] out NotedGrant? toRefund)
    {
        while ((toRefund = NextDue(_kept, now, int.MaxValue)
            ?? NextDue(_open, now, IsProcessCrowded ? RequestId.MaxPerBucket : MaxOpen)
            ?? NextDue(_ended, now, RequestId.MaxPerBucket)) is { } due)
        {
            Remove(due);
            if (due is { IsExpired: false, Settlement: null, Receipt: null } && due.EndsAt <= now)
            {
                (due.IsExpired, ExpiredUntil) = (true, Math.Max(ExpiredUntil, due.EndsAt));
                if (due.DueAt > now && !IsProcessCrowded)
                {
                    Add(due);
                }

                if (due.Request.ReturnsAtEnd)
                {
                    Version = new();
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Stops counting these requests, so that a copy that is only looked at takes no room from the buckets of the process.</summary>
    public void LeaveProcessCount()
    {
        Interlocked.Add(ref _inProcess, _isCounted ? -_requests : 0);
        _isCounted = false;
    }

    private Kind KindOf(NotedGrant noted) => noted switch
    {
        { Receipt: not null } or { Settlement: null, Request: { IsHold: true } or { ReturnsAtEnd: true } } => _kept,
        { Settlement: null, IsExpired: false } => _open,
        _ => _ended,
    };

    private NotedGrant? NextDue(Kind kind, long now, int most)
    {
        while (kind.ByTime.TryPeek(out var next, out var at) && (at <= now || kind.Count > most || !IsPresent(next)))
        {
            kind.ByTime.Dequeue();
            if (IsPresent(next))
            {
                return next;
            }
        }

        return null;
    }

    private void Add(NotedGrant noted)
    {
        // A note that was replaced stays in its queue until its time, unless such notes become the majority.
        var kind = KindOf(noted);
        if (kind.ByTime.Count > (2 * kind.Count) + 64)
        {
            kind.ByTime = new(kind.ByTime.UnorderedItems.Where(item => IsPresent(item.Element)));
        }

        _byId.Add(noted.Request.Id, noted);
        if (noted.Request.Secret != default)
        {
            _bySecret[noted.Request.Secret] = noted;
        }

        kind.ByTime.Enqueue(noted, noted.DueAt);
        LastEndAt = Math.Max(LastEndAt, Ticks.Add(noted.EndsAt, noted.GraceTicks));
        Count(noted, 1);
    }

    private void Remove(NotedGrant noted)
    {
        _byId.Remove(noted.Request.Id);
        _bySecret.Remove(noted.Request.Secret);
        Count(noted, -1);
    }

    private void Count(NotedGrant noted, int change)
    {
        KindOf(noted).Count += change;
        if (noted.Receipt is null)
        {
            _requests += change;
            Interlocked.Add(ref _inProcess, _isCounted ? change : 0);
        }
    }

    private sealed class Kind
    {
        public PriorityQueue<NotedGrant, long> ByTime { get; set; } = new();

        public int Count { get; set; }

        public long NextAt => ByTime.TryPeek(out _, out var at) ? at : Ticks.Never;
    }
}
