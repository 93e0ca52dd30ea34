using Throttle.Client.Buckets;
using Throttle.Core.Budgets;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Buckets;

/// <summary>Ends idle activations within seconds once the silo has many. Orleans' collector takes minutes. Safe for concurrent use.</summary>
/// <remarks>
/// <para>
/// A bucket in memory sleeps as a row while it refills, and for 2 more minutes if it has a named plan. It stays activated if it
/// has more than 64 ids, a pause or a suspended quota. A persisted bucket writes its exact state and leaves. If it is spent, or
/// is full and has a named plan, it stays until the silo has twice its threshold of activations.
/// </para>
/// <para>
/// Some persisted buckets leave a row without state. The row of a spent bucket keeps load shedding from letting its key pass.
/// Rows of inline limits, and of each rule's first 25,000 buckets, let the count survive a change to a limit in memory. Without a
/// sweep of the store, every bucket leaves a row, so that its grain can delete the record. A server keeps such a row for 2
/// minutes at most, or for an hour if it is spent.
/// </para>
/// </remarks>
internal sealed class IdleBuckets(SiloContext silo, OwnedBuckets owned)
{
    // A sweep is short, so that no request waits long behind the activations that it ends.
    private const int MostChecked = 8_000;
    private const int MostCheckedEarly = 32;

    // With a tenth of a processor, a full sweep would hold up the running requests for seconds.
    private const int MostLeavingBeforeStop = 64;
    private static readonly TimeSpan CrowdedPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    // The next owner to check comes first.
    private readonly LinkedList<BucketOwner> _owners = [];

    private readonly Lazy<RecentKeys> _recent = new(() => new(Math.Max(1_000, 8 * silo.Options.FewActivations), silo.Options.IdleTime));
    private volatile bool _isStopNear;

    /// <summary>Whether nearly as many are activated as may stay while they are idle.</summary>
    public bool IsCrowded => Excess >= -silo.Options.FewActivations / 10;

    /// <summary>Whether there are so many activations that even spent quotas must leave.</summary>
    public bool IsOvercrowded => Excess > silo.Options.FewActivations;

    /// <summary>The number of activations beyond those that may stay while they are idle.</summary>
    private int Excess => _owners.Count - silo.Options.FewActivations;

    /// <summary>The number of activations that the next sweep should end.</summary>
    private int ToEnd => _isStopNear ? Math.Max(Excess, MostLeavingBeforeStop) : Excess;

    public void Start() => silo.Loops.Repeat("The eviction of idle buckets", () => ToEnd > 0 ? CrowdedPause : Pause, SweepIfOpen);

    /// <summary>Ends idle activations from now on, however few there are. That is about half of the work of a stop.</summary>
    public void PrepareForStop() => _isStopNear = true;

    /// <summary>Notes the first call to an owner, and returns whether its key has had no other owner lately.</summary>
    public bool IsRare(GrainId grain) => !_recent.Value.IsRepeated(grain.GetUniformHashCode(), silo.Clock.Now);

    /// <summary>Whether a new activation should end after its first call. It then dies young, which costs the collector far less.</summary>
    /// <param name="grain">The key's grain.</param>
    /// <param name="wasAsleep">Whether the bucket was a row. If rows answer, a list or a peek must not leave it activated.</param>
    public bool ExpectsOneCall(GrainId grain, bool wasAsleep) => (IsCrowded || (wasAsleep && owned.LongTail is not null)) && IsRare(grain);

    /// <summary>Watches an owner until <see cref="Remove"/>.</summary>
    public LinkedListNode<BucketOwner> Add(BucketOwner owner)
    {
        if (!owner.Tenancy.IsBrief && CrowdsMemory(owner))
        {
            EvictEarly();
        }

        lock (_gate)
        {
            return _owners.AddLast(owner);
        }
    }

    public void Remove(LinkedListNode<BucketOwner> entry)
    {
        lock (_gate)
        {
            _owners.Remove(entry);
        }
    }

    /// <summary>Checks some owners, and asks the idle ones to leave.</summary>
    public void Sweep()
    {
        var idleSince = silo.Clock.Now - silo.Options.IdleTime.Ticks;
        var excess = ToEnd;
        var isShort = owned.Room.Memory.IsShort;
        for (var left = Math.Min(_owners.Count, MostChecked); left > 0 && (excess > 0 || isShort) && Next() is { } owner; left--)
        {
            var isWanted = excess > 0 || owner.Direct.CountedContent > MemoryShare.SmallBucket;
            if (isWanted && owner.Direct.BusyUntil <= idleSince)
            {
                owner.Activation.Post(owner.LeaveIfIdle);
                excess--;
            }
        }
    }

    // A rule's share fills up before the silo does. Its flood must not evict the busy keys of other rules.
    private bool CrowdsMemory(BucketOwner owner) => owner.Tenancy.Table!.IsCrowded || owned.Room.IsCrowdedBy(_owners.Count);

    /// <summary>Keys that come twice could fill a small silo before they count as idle. Two leave for each, because some cannot.</summary>
    private void EvictEarly()
    {
        var asked = 0;
        for (var left = Math.Min(_owners.Count, MostCheckedEarly); left > 0 && asked < 2 && Next() is { } oldest; left--)
        {
            if (CrowdsMemory(oldest))
            {
                oldest.Activation.Post(oldest.LeaveIfIdle);
                asked++;
            }
        }
    }

    private BucketOwner? Next()
    {
        lock (_gate)
        {
            if (_owners.First is not { } first)
            {
                return null;
            }

            _owners.RemoveFirst();
            _owners.AddLast(first);
            return first.Value;
        }
    }

    private void SweepIfOpen()
    {
        if (owned.IsOpen)
        {
            Sweep();
        }
    }
}
