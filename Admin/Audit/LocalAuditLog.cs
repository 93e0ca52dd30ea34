using System.Text.Json;
using Microsoft.Extensions.Logging;
using Throttle.Core.Audit;
using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Audit;

/// <summary>The audit log of a server outside a cluster. It is in memory, and in a file beside the rule file if there is one.</summary>
internal sealed class LocalAuditLog : IAuditLog, IIdempotentAuditLog
{
    private readonly Lock _gate = new();
    private readonly Queue<AuditEntry> _entries = new();

    // The entries of earlier runs are not among these, because the buckets forget their ids with the process, too.
    private readonly RecordedChanges _changes = new();
    private readonly LineLog? _lines;
    private long _dropped;

    /// <param name="ruleFile">The path of the rule file; null to keep the entries in memory.</param>
    /// <param name="log">Records when the file cannot be read or written.</param>
    public LocalAuditLog(string? ruleFile, ILogger log)
    {
        if (ruleFile is not null)
        {
            _lines = new($"{ruleFile}.audit", IAuditLog.MaxEntries, log);
            _lines.Read((line, _) => Keep(Read(line)));
        }
    }

    public ValueTask<bool> AddOnceAsync(AuditEntry entry, bool isRepeat)
    {
        lock (_gate)
        {
            var isNew = _changes.TryAdd(entry, isRepeat);
            if (isNew)
            {
                Store(entry);
            }

            return new(isNew);
        }
    }

    public ValueTask AddAsync(AuditEntry entry, CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            _changes.Add(entry);
            Store(entry);
        }

        return default;
    }

    public ValueTask<AuditPage> ListAsync(long? before, int limit, CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            var end = Math.Clamp(before ?? long.MaxValue, _dropped, _dropped + _entries.Count);
            var start = Math.Max(end - limit, _dropped);
            var entries = _entries.Skip((int)(start - _dropped)).Take((int)(end - start)).Reverse();
            return new(new AuditPage([.. entries], start > _dropped ? start : null));
        }
    }

    /// <summary>Removes a customer from the entries and from their files.</summary>
    public void Erase(CustomerKeys customer)
    {
        lock (_gate)
        {
            _changes.Erase(customer);
            for (var left = _entries.Count; left > 0; left--)
            {
                _entries.Enqueue(_entries.Dequeue().Without(customer));
            }

            _lines?.Replace([.. _entries.Select(entry => JsonSerializer.Serialize(entry, JsonSerializerOptions.Web))]);
        }
    }

    private static AuditEntry Read(string line)
    {
        try
        {
            return JsonSerializer.Deserialize<AuditEntry>(line, JsonSerializerOptions.Web) ?? throw new FormatException("the line has no entry.");
        }
        catch (JsonException e)
        {
            throw new FormatException(e.Message, e);
        }
    }

    private void Store(AuditEntry entry)
    {
        Keep(entry);
        _lines?.Add(_ => JsonSerializer.Serialize(entry, JsonSerializerOptions.Web));
    }

    private void Keep(AuditEntry entry)
    {
        _entries.Enqueue(entry);
        if (_entries.Count > IAuditLog.MaxEntries)
        {
            _entries.Dequeue();
            _dropped++;
        }
    }
}
