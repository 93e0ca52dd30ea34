using Microsoft.Extensions.Logging;
using Throttle.Core.Audit;
using Throttle.Core.Rules;
using Throttle.Server.Hosting;

namespace Throttle.Server.Audit;

/// <summary>Records changes by administrators: in the audit log, if the host has one, and as structured log lines.</summary>
/// <param name="clock">The clock of the buckets.</param>
/// <param name="log">Receives a line for each change.</param>
/// <param name="entries">The audit log; null for none.</param>
internal sealed partial class AuditTrail(TimeProvider clock, ILogger<AuditTrail> log, IAuditLog? entries) : IDisposable
{
    private const string None = "(none)";

    private readonly BackgroundRetries _retries = new(clock);

    /// <summary>The current instant in ticks.</summary>
    public long Now => clock.GetUtcNow().UtcTicks;

    /// <summary>Records a change that this call has made, and that no other call will report.</summary>
    public ValueTask RecordAsync(EditNote note, string action, string? rule, string? key, string? before, string? after) =>
        RecordAsync(new(clock.GetUtcNow(), note.Author, action, rule, key, before, after, note.Comment) { Identity = Guid.NewGuid() }, isRepeat: false);

    /// <summary>Records a change, unless the audit log has it. If the audit log cannot be reached, this is tried again in the background.</summary>
    /// <param name="entry">The change, with its identity.</param>
    /// <param name="isRepeat">Whether an earlier call made the change.</param>
    public async ValueTask RecordAsync(AuditEntry entry, bool isRepeat)
    {
        // The audit log can be a file.
        await SocketThreads.LeaveAsync();
        if (entries is IIdempotentAuditLog idempotent)
        {
            await AddOnceAsync(idempotent, entry, isRepeat).ConfigureAwait(false);
        }
        else if (!isRepeat)
        {
            await AddAsync(entry).ConfigureAwait(false);
        }
    }

    /// <summary>Finds out in the background whether a call without an answer made its change.</summary>
    /// <param name="call">Describes the call for the log.</param>
    /// <param name="resolve">Records the change if it was made, and returns whether the outcome is known.</param>
    public void ResolveLater((string Action, string Id, string Rule, string Key) call, Func<Task<bool>> resolve) =>
        _retries.Start(resolve, e => LogUnresolved(log, e, call.Action, call.Id, call.Rule, call.Key));

    public void Dispose() => _retries.Dispose();

    private async Task AddOnceAsync(IIdempotentAuditLog idempotent, AuditEntry entry, bool isRepeat)
    {
        var isLogged = false;
        try
        {
            await StoreAsync().ConfigureAwait(false);
        }
        catch (Exception)
        {
            LogIf(!isRepeat);
            _retries.Start(StoreAsync, e => LogUnrecorded(log, e, entry.Author, entry.Action));
        }

        async Task<bool> StoreAsync()
        {
            LogIf(await idempotent.AddOnceAsync(entry, isRepeat || isLogged).ConfigureAwait(false));
            return true;
        }

        void LogIf(bool isNew)
        {
            if (isNew && !isLogged)
            {
                isLogged = true;
                Log(entry);
            }
        }
    }

    private async Task AddAsync(AuditEntry entry)
    {
        Log(entry);
        try
        {
            await (entries?.AddAsync(entry, CancellationToken.None) ?? default).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            LogUnrecorded(log, e, entry.Author, entry.Action);
        }
    }

    private void Log(AuditEntry entry) =>
        LogChange(log, entry.Action, entry.Author, entry.Rule ?? None, entry.Key ?? None, entry.Before ?? None, entry.After ?? None, entry.Comment ?? None);

    [LoggerMessage(1, LogLevel.Information, "Change {Action} by {Author}: rule {Rule}, key {Key}, from {Before} to {After}, comment {Comment}")]
    private static partial void LogChange(ILogger log, string action, string author, string rule, string key, string before, string after, string comment);

    [LoggerMessage(2, LogLevel.Error, "The change {Action} by {Author} is missing in the audit log, because the log could not be stored")]
    private static partial void LogUnrecorded(ILogger log, Exception? reason, string author, string action);

    [LoggerMessage(3, LogLevel.Error, "The audit log may lack the {Action} with the id {Id}: rule {Rule}, key {Key}. Its outcome is still unknown")]
    private static partial void LogUnresolved(ILogger log, Exception? reason, string action, string id, string rule, string key);
}
