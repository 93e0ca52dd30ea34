namespace Throttle.Grains.Membership;

/// <summary>
/// Knows whether this silo is the only one that hosts buckets. Only then may it claim a key without an activation, because the grain directory has
/// no entry for such a key. Safe for concurrent use.
/// </summary>
/// <remarks>
/// A joining silo first enters the membership table, then asks this one for its losses, and takes no grains until no claim is left. The question ends
/// all new claims. They begin again only after a read of the table that began after the question, and shows no other host.
/// </remarks>
internal sealed class SoleHost(IClusterMembershipService membership, HostMembership hosts, IMembershipTable table, ILocalSiloDetails self)
{
    private const long NotAlone = long.MinValue;

    private readonly Lock _gate = new();

    // The first version of the members that may have another host. It protects against a joining silo whose question has not arrived.
    private long _aloneBefore = NotAlone;
    private long _questions;
    private long _claims;

    public bool IsAlone => membership.CurrentSnapshot.Version.Value < Volatile.Read(ref _aloneBefore);

    /// <summary>The number of keys whose state the grain directory would not find.</summary>
    public long Claims => Interlocked.Read(ref _claims);

    /// <summary>Counts a claim, if the silo is alone.</summary>
    public bool TryClaim()
    {
        if (!IsAlone)
        {
            return false;
        }

        // In this order, either a question finds the claim, or the claim finds the question.
        Claim();
        if (IsAlone)
        {
            return true;
        }

        Release();
        return false;
    }

    /// <summary>Counts a claim for state that would otherwise be lost.</summary>
    public void Claim() => Interlocked.Increment(ref _claims);

    public void Release() => Interlocked.Decrement(ref _claims);

    /// <summary>Ends all new claims, and adds the present ones to the report for a joining silo.</summary>
    public LossReport HearJoin(LossReport report)
    {
        lock (_gate)
        {
            _questions++;
            Interlocked.Exchange(ref _aloneBefore, NotAlone);
        }

        // A silo that does not wait, such as one of version 0.2.0, must take these buckets for lost.
        return Claims is > 0 and var claims ? report with { LatestLossAge = TimeSpan.Zero, Claims = claims } : report;
    }

    /// <summary>Finds out whether the silo has become the only host.</summary>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        var (questions, seen) = (Interlocked.Read(ref _questions), hosts.CurrentSnapshot);
        if (IsAlone || seen.Members.Values.Any(member => IsOtherHost(member.SiloAddress, member.Status)))
        {
            return;
        }

        var stored = await table.ReadAllAsync(cancellationToken).ConfigureAwait(false);
        var isAlone = stored.TryGet(self.SiloAddress)?.Item1.Status == SiloStatus.Active
            && !stored.Members.Any(row => IsOtherHost(row.Item1.SiloAddress, row.Item1.Status));
        lock (_gate)
        {
            if (isAlone && questions == _questions)
            {
                Volatile.Write(ref _aloneBefore, Math.Max(seen.Version.Value, stored.Version.Version) + 1);
            }
        }
    }

    private bool IsOtherHost(SiloAddress silo, SiloStatus status) =>
        status != SiloStatus.Dead && !silo.Equals(self.SiloAddress) && !hosts.Outsiders.Contains(silo);
}
