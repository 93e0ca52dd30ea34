using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Upkeep;

/// <summary>The unreadable records that this silo has met, for its health and its metrics. Safe for concurrent use.</summary>
internal sealed partial class UnreadableRecords : IHealthWarning
{
    private const int MostKept = 1_000;

    private readonly ConcurrentDictionary<RecordName, bool> _names = new();
    private readonly IRecords _records;
    private readonly RecordCodec _codec;
    private readonly ILogger _log;

    public UnreadableRecords(IRecords records, RecordCodec codec, SiloContext context, ThrottleInstruments instruments, ILogger<UnreadableRecords> log)
    {
        (_records, _codec, _log) = (records, codec, log);
        context.Storage.Damaged += Report;
        instruments.Meter.CreateObservableGauge("throttle.records.unreadable", () => _names.Count, "{record}", "Stored records that this silo has found unreadable, up to 1,000.");
    }

    // Anybody may read the health, so it names no key.
    public string? Warning => _names.Count is > 0 and var count
        ? $"Unreadable records in the store: {count}{(count < MostKept ? "" : " or more")}. The log names them."
        : null;

    public void Report(RecordName name)
    {
        if (_names.Count < MostKept && _names.TryAdd(name, true))
        {
            LogFound(_log, ShownText.Of(name.State), ShownText.Of(name.Key), name.IsOfBucket() ? "A reset of the key" : "'throttle salvage'");
        }
    }

    /// <summary>Forgets the records that were deleted or written anew, by any silo.</summary>
    public Task RecheckAsync() => Task.WhenAll(_names.Keys.Select(FindAsync));

    /// <summary>Deletes a record if it is unreadable, and returns whether it did.</summary>
    public async Task<bool> RemoveAsync(RecordName name)
    {
        if (await FindAsync(name).ConfigureAwait(false) is not { } raw || !await _records.DeleteAsync(name, raw.Tag).ConfigureAwait(false))
        {
            return false;
        }

        _names.TryRemove(name, out _);
        return true;
    }

    private async Task<RawRecord?> FindAsync(RecordName name)
    {
        if (await _records.ReadAsync(name).ConfigureAwait(false) is { } raw && !_codec.IsReadable(raw))
        {
            return raw;
        }

        _names.TryRemove(name, out _);
        return null;
    }

    [LoggerMessage(1, LogLevel.Error, "The stored record '{State}' of {Key} is unreadable. {Remedy} removes it")]
    private static partial void LogFound(ILogger log, string state, string key, string remedy);
}
