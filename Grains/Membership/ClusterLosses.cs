using Microsoft.Extensions.Logging;
using Throttle.Core.Time;

namespace Throttle.Grains.Membership;

/// <summary>
/// Knows when the cluster last lost a silo together with the buckets that it kept in memory. A silo counts as lost if it dies or stops without
/// handing over or storing all buckets and saying goodbye. A silo without Throttle needs no goodbye. Safe for concurrent use.
/// </summary>
internal sealed partial class ClusterLosses(
    IClusterMembershipService membership, HostMembership hosts, MonotonicClock clock, SiloLife life, ILocalSiloDetails self,
    ILogger<ClusterLosses> log)
{
    private const int MostGoodbyes = 1000;

    // A silo that was declared dead has stopped well within this time.
    private const long SecondOwnerTicks = 10 * Ticks.PerSecond;

    private readonly Lock _gate = new();
    private readonly HashSet<SiloAddress> _goodbyes = [];
    private readonly Queue<SiloAddress> _goodbyesByAge = new();
    private ClusterMembershipSnapshot? _seen;
    private long _latest;

    // The deaths that the store or another silo may still show to have been clean stops; null once the silo has asked both.
    private Dictionary<SiloAddress, long>? _doubtful = [];

    // A stopping silo gets no goodbyes, so it cannot tell a joining one whether later deaths were losses.
    private (long Latest, ClusterMembershipSnapshot Members)? _beforeStop;

    /// <summary>The instant of the latest known loss in ticks; 0 if none is known.</summary>
    public long LatestLoss
    {
        get
        {
            // Orleans may activate a bucket here because of a death that it has not announced on this silo yet.
            Observe(membership.CurrentSnapshot);
            return Volatile.Read(ref _latest);
        }
    }

    /// <summary>Whether a lost silo may still have written to the store at an instant.</summary>
    public bool MayStillWriteAt(long instant) => instant - LatestLoss <= SecondOwnerTicks;

    /// <summary>
    /// Waits until this silo knows the members that the grain directory knew when it registered an activation. The directory may place a bucket
    /// of a lost silo here before this silo has heard of the loss.
    /// </summary>
    /// <param name="version">The version of the members at the registration.</param>
    public ValueTask CatchUpAsync(MembershipVersion version) =>
        membership.CurrentSnapshot.Version >= version ? default : membership.Refresh(version, CancellationToken.None);

    /// <summary>Looks for silos lost since the last call. The first call only remembers which silos are lost already.</summary>
    public void Observe(ClusterMembershipSnapshot snapshot)
    {
        if (ReferenceEquals(snapshot, Volatile.Read(ref _seen)))
        {
            return;
        }

        lock (_gate)
        {
            if (_seen is { } seen && snapshot.Version > seen.Version)
            {
                if (snapshot.GetSiloStatus(self.SiloAddress) == SiloStatus.ShuttingDown)
                {
                    _beforeStop ??= (_latest, seen);
                }

                foreach (var change in snapshot.CreateUpdate(seen).Changes)
                {
                    Observe(change, seen);
                }
            }

            if (_seen is null || snapshot.Version >= _seen.Version)
            {
                Volatile.Write(ref _seen, snapshot);
            }
        }
    }

    /// <summary>
    /// Whether a silo in this state counts as lost if it said no goodbye. A silo that stops without time for a handover reports
    /// <see cref="SiloStatus.Stopping"/>. The grain directory then forgets its buckets before the silo is dead. Until its death the silo may still grant
    /// permits from them, so its death counts as another loss.
    /// </summary>
    public static bool IsLost(SiloStatus status) => status is SiloStatus.Stopping or SiloStatus.Dead;

    /// <summary>Records that a silo leaves and has handed over all buckets that it kept in memory.</summary>
    public void HearGoodbye(SiloAddress silo)
    {
        hosts.NoteGoodbye(silo);
        lock (_gate)
        {
            if (!_goodbyes.Add(silo))
            {
                return;
            }

            _goodbyesByAge.Enqueue(silo);
            if (_goodbyesByAge.Count > MostGoodbyes)
            {
                _goodbyes.Remove(_goodbyesByAge.Dequeue());
            }
        }
    }

    /// <summary>Whether this silo has heard another silo's goodbye, or needs none.</summary>
    public bool SaidGoodbye(SiloAddress silo)
    {
        lock (_gate)
        {
            return _goodbyes.Contains(silo) || hosts.Outsiders.Contains(silo);
        }
    }

    public bool MayHaveBuckets(ClusterMember member) => member.Status is SiloStatus.Active or SiloStatus.ShuttingDown && !SaidGoodbye(member.SiloAddress);

    /// <summary>Records a loss that another silo reports.</summary>
    /// <param name="age">The time since the loss; zero or less means now.</param>
    public void Learn(TimeSpan age)
    {
        var now = clock.Now;
        lock (_gate)
        {
            _latest = Math.Max(_latest, now - Math.Clamp(age.Ticks, 0, now));
        }
    }

    /// <summary>Takes over the knowledge of another silo.</summary>
    public void Learn(LossReport report)
    {
        Array.ForEach(report.Goodbyes, HearGoodbye);
        if (report.LossAgeWithShards is { } age)
        {
            Learn(age);
        }
    }

    /// <summary>Records the death of a silo whose goodbye this one has not heard.</summary>
    public void LearnDeath(SiloAddress silo, TimeSpan age)
    {
        lock (_gate)
        {
            if (_doubtful is null)
            {
                Learn(age);
            }
            else
            {
                _doubtful[silo] = Math.Max(_doubtful.GetValueOrDefault(silo), clock.Now - Math.Max(0, age.Ticks));
            }
        }
    }

    /// <summary>Counts the deaths that are still without a goodbye as losses. Call it before the first shard opens.</summary>
    /// <returns>Whether there were any.</returns>
    public bool EndDoubts()
    {
        lock (_gate)
        {
            var lostAt = _doubtful!.Where(death => !SaidGoodbye(death.Key)).Max(death => (long?)death.Value);
            _latest = Math.Max(_latest, lostAt ?? 0);
            _doubtful = null;
            return lostAt is not null;
        }
    }

    /// <summary>Returns what this silo knows about losses, for a silo that joins.</summary>
    public LossReport Report()
    {
        Observe(membership.CurrentSnapshot);
        lock (_gate)
        {
            var (latest, members) = _beforeStop ?? (_latest, _seen!);

            // The membership table dates these deaths less exactly, and in the future if the clock was set back since.
            var dead = members.Members.Values.Where(member => member.Status == SiloStatus.Dead).Select(member => member.SiloAddress);
            return new(latest == 0 ? null : Ticks.ToTimeSpan(clock.Now - latest), [.. dead.Union(_goodbyes).Union(hosts.Outsiders)]);
        }
    }

    private void Observe(ClusterMember change, ClusterMembershipSnapshot seen)
    {
        // A silo that never became active had no buckets. A silo that this one never saw alive may have had some.
        var before = seen.Members.TryGetValue(change.SiloAddress, out var member) ? member.Status : SiloStatus.None;
        if (IsLost(change.Status)
            && change.Status != before
            && before is not (SiloStatus.Created or SiloStatus.Joining or SiloStatus.Dead)
            && !SaidGoodbye(change.SiloAddress))
        {
            LearnDeath(change.SiloAddress, TimeSpan.Zero);

            // Silos that stop together say no goodbye to each other.
            if (_doubtful is null && !IsLost(before) && !life.Draining.IsCancellationRequested)
            {
                LogLost(log, change.SiloAddress);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The cluster has lost {Silo} and the buckets that it kept in memory. They start full again, or are presumed used if their limit fails closed")]
    private static partial void LogLost(ILogger log, SiloAddress silo);
}
