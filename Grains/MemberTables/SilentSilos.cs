using Throttle.Grains.Membership;

namespace Throttle.Grains.MemberTables;

/// <summary>
/// Calls the silos that write no heartbeat to this store. One that answers has either lost access to it, as after a new password, or uses the
/// original of which this store is a copy.
/// </summary>
/// <param name="ask">Calls a silo through Orleans, and returns null if it does not answer.</param>
/// <param name="time">The clock.</param>
internal sealed class SilentSilos(Func<SiloAddress, Task<SiloDetailsWire?>> ask, TimeProvider time)
{
    // A silo that has answered is not taken for dead because of a few lost calls.
    private static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(15);

    private readonly Dictionary<SiloAddress, Answers> _answers = [];
    private long? _askedAt;

    /// <summary>
    /// Whether a silo has worked with its store between two calls. If a later read shows no heartbeat, this store is a copy.
    /// </summary>
    public bool UseAnotherStore { get; private set; }

    /// <summary>Calls the silos, at most once in the interval of heartbeats.</summary>
    public async Task AskAsync(List<MembershipEntry> rows)
    {
        if (_askedAt is { } askedAt && time.GetElapsedTime(askedAt) < ServerRows.SignInterval)
        {
            return;
        }

        var answers = await Task.WhenAll(rows.Select(row => ask(row.SiloAddress))).ConfigureAwait(false);
        _askedAt = time.GetTimestamp();
        foreach (var (row, details) in rows.Zip(answers))
        {
            if (details is not null)
            {
                Note(row, details, _askedAt.Value);
            }
        }
    }

    /// <summary>Whether the silos were not called yet, or one of them runs and may belong to this store.</summary>
    public bool MayBeMembers(List<MembershipEntry> rows) => _askedAt is null || (!UseAnotherStore && AreAnswering(rows));

    public bool AreAnswering(List<MembershipEntry> rows) =>
        rows.Exists(row => _answers.TryGetValue(row.SiloAddress, out var answers) && time.GetElapsedTime(answers.LastAt) < LongestSilence);

    private void Note(MembershipEntry row, SiloDetailsWire details, long now)
    {
        var before = _answers.GetValueOrDefault(row.SiloAddress) ?? new(details.Heartbeats, now, now);
        var answers = before with { LastAt = now, HealthySince = details.StorageProblem is null ? before.HealthySince : now };
        _answers[row.SiloAddress] = answers;

        // The first further heartbeat may be older than the first call. A server of 0.3.0 only tells whether its store answers.
        UseAnotherStore |= details.Heartbeats is { } heartbeats
            ? heartbeats >= answers.FirstHeartbeats + 2
            : ServerRows.IsServer(row) && time.GetElapsedTime(answers.HealthySince, now) >= LongestSilence;
    }

    private sealed record Answers(long? FirstHeartbeats, long HealthySince, long LastAt);
}
