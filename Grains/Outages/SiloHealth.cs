using Throttle.Core.Engine;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Outages;

/// <summary>The health of a silo's place in its cluster, of its storage and of its clock.</summary>
internal sealed class SiloHealth(
    SiloContext silo,
    FaultWatch faults,
    ClusterContact contact,
    PeerLinks links,
    OwnedBuckets owned,
    IMachineClock clock,
    ThrottleInstruments instruments,
    IStoreHealth? store = null) : IHealthWarning
{
    public string? Fault => faults.Fault?.Sentence ?? (contact.IsUnlisted ? LostContact : null);

    public string? Warning
    {
        get
        {
            string?[] sentences = [LostContact ?? BrokenLinks, FailingWrites, PackedRows, clock.Warning ?? silo.Clock.Warning];
            return Array.Exists(sentences, sentence => sentence is not null) ? string.Join(' ', sentences.OfType<string>()) : null;
        }
    }

    /// <summary>The reason why the silo grants nothing; null while it has its cluster.</summary>
    public string? LostContact => (contact.IsUnlisted, contact.LostFor) switch
    {
        (true, _) => "The silo is missing from the membership table; restart it.",
        (_, { } time) => $"The silo has reached neither the list of members nor another silo for {(long)time.TotalSeconds} s.",
        _ => null,
    };

    private string? BrokenLinks
    {
        get
        {
            var count = links.Unreachable.Length;
            return count > 0 ? $"This silo gets no answer from {count} of the others." : null;
        }
    }

    private string? PackedRows
    {
        get
        {
            var count = owned.PackedCount;
            return count > 0
                ? $"This silo has {count} buckets more than fit, so their rules have no room for new keys; add a silo, or memory."
                : null;
        }
    }

    /// <summary>A store of Throttle's own gives the reason itself.</summary>
    private string? FailingWrites => store is null && silo.Storage.AreWritesFailing ? "Writes to the storage fail; see the log." : null;

    public void CreateGauge() => instruments.Meter.CreateObservableGauge(
        "throttle.store.failing",
        () => (store?.Problem ?? FailingWrites) is null ? 0 : 1,
        description: "1 while the store fails, otherwise 0.");
}
