using Microsoft.Extensions.Logging;
using Orleans.Storage;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>Lets only one of the clusters on a store use its stored queues. Safe for concurrent use.</summary>
/// <remarks>
/// The holder only reads the record. Another cluster marks it as challenged, and takes over if the holder does not answer. A silo trusts a
/// read for half of that time, so a holder that was frozen or cut off has stopped by then. No two clocks are compared.
/// </remarks>
internal sealed partial class QueueClaim(IGrainStorage storage, string clusterId, TimeProvider time, ILogger log) : IHealthWarning
{
    /// <summary>The time between the looks of a silo whose rules have a stored queue.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    public static readonly TimeSpan TakeoverTime = TimeSpan.FromSeconds(30);

    private const int MostConflicts = 3;

    private static readonly TimeSpan Trust = TakeoverTime / 2;
    private static readonly GrainId Id = GrainId.Create(QueueClaimRecord.GrainType, QueueClaimRecord.StateName);

    private readonly Lock _gate = new();
    private Task _looking = Task.CompletedTask;
    private long _lookedAt;
    private long? _heldAt;
    private volatile string? _other;

    // The unanswered challenge, and the instants of its first and latest sight.
    private (long Signs, long Since, long SeenAt)? _challenge;

    /// <summary>Raised when the queues of another cluster have become those of this one.</summary>
    public event Action? TakenOver;

    /// <summary>Whether the latest look has found another cluster as the holder.</summary>
    public bool IsElsewhere => _other is not null;

    public string? Warning => _other is { } other ? SentenceOf(other) : null;

    private bool IsHeld
    {
        get
        {
            lock (_gate)
            {
                return _heldAt is { } heldAt && time.GetElapsedTime(heldAt) < Trust;
            }
        }
    }

    /// <summary>Makes sure that this cluster is the holder. It reads the store only if the last look is too old.</summary>
    /// <exception cref="IOException">Another cluster is. A failure of the store is thrown as it is.</exception>
    public async ValueTask RequireAsync()
    {
        if (!IsHeld)
        {
            await LookAsync();
        }

        if (!IsHeld)
        {
            throw new IOException(Warning ?? "The store has answered too late.");
        }
    }

    /// <summary>Reads the record, and claims, answers or challenges. Callers share a look that is under way.</summary>
    public Task LookAsync()
    {
        lock (_gate)
        {
            // A call to the store that hangs must not hold up all later looks.
            if (_looking.IsCompleted || time.GetElapsedTime(_lookedAt) >= Interval)
            {
                _lookedAt = time.GetTimestamp();
                _looking = LookUntilSettledAsync();
            }

            return _looking;
        }
    }

    /// <summary>Lets the next cluster begin at once. Call it when the last silo no longer delivers.</summary>
    public async Task ReleaseAsync()
    {
        if (!IsHeld)
        {
            return;
        }

        var store = NewStore();
        if (await store.ReadIfIntactAsync().ConfigureAwait(false) is { } record && record.Holder == clusterId)
        {
            await store.WriteAsync(new() { Signs = record.Signs + 1 }).ConfigureAwait(false);
        }
    }

    private string SentenceOf(string other) =>
        $"The cluster '{ShownText.Of(other)}' drains the stored queues of this store, so the cluster '{clusterId}' takes and delivers no "
        + "stored work until that one has stopped. Give both the same cluster id, or different service ids.";

    private RecordStore<QueueClaimRecord> NewStore() => new(storage, QueueClaimRecord.StateName, Id, static (_, _) => false);

    private async Task LookUntilSettledAsync()
    {
        for (var conflicts = 0; ; conflicts++)
        {
            try
            {
                await LookOnceAsync().ConfigureAwait(false);
                return;
            }
            catch (InconsistentStateException) when (conflicts < MostConflicts)
            {
                // Most likely, another silo of this cluster has made the same change.
            }
        }
    }

    private async Task LookOnceAsync()
    {
        var began = time.GetTimestamp();
        var store = NewStore();
        var record = await store.ReadIfIntactAsync().ConfigureAwait(false) ?? new();
        var isOurs = record.Holder is null || record.Holder == clusterId || IsUnanswered(record, began);
        var next = record with { IsChallenged = true };
        if (isOurs)
        {
            var isSettled = record.Holder == clusterId && !record.IsChallenged;
            next = isSettled ? record : new() { Holder = clusterId, Signs = record.Signs + 1 };
        }

        if (next != record)
        {
            await store.WriteAsync(next).ConfigureAwait(false);
        }

        Note(isOurs ? null : record.Holder, began);
    }

    private bool IsUnanswered(QueueClaimRecord record, long readAt)
    {
        lock (_gate)
        {
            // The holder cannot answer during an outage of the store, so the wait then begins again.
            var goesOn = _challenge is { } known && known.Signs == record.Signs && time.GetElapsedTime(known.SeenAt, readAt) < Trust;
            var since = goesOn ? _challenge!.Value.Since : time.GetTimestamp();
            _challenge = record.IsChallenged ? (record.Signs, since, readAt) : null;
            return record.IsChallenged && time.GetElapsedTime(since, readAt) >= TakeoverTime;
        }
    }

    private void Note(string? other, long readAt)
    {
        string? before;
        lock (_gate)
        {
            before = _other;
            _other = other;
            _heldAt = other is null ? Math.Max(readAt, _heldAt ?? readAt) : null;
        }

        if (other is not null && other != before)
        {
            LogElsewhere(log, SentenceOf(other));
        }
        else if (other is null && before is not null)
        {
            LogTakenOver(log, ShownText.Of(before));
            TakenOver?.Invoke();
        }
    }

    [LoggerMessage(1, LogLevel.Error, "{Sentence}")]
    private static partial void LogElsewhere(ILogger log, string sentence);

    [LoggerMessage(2, LogLevel.Warning, "The cluster '{Other}' has stopped, so this one drains the stored queues now")]
    private static partial void LogTakenOver(ILogger log, string other);
}
