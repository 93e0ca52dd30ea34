using Microsoft.Extensions.Logging;
using Throttle.Grains.Storage;
using Throttle.Persistence.Redis;

namespace Throttle.Silo.Stores;

/// <summary>The records and the membership table of a cluster of servers, on one connection to Redis.</summary>
internal sealed class RedisStore(RedisLink link, string serviceId, TimeProvider time)
    : SharedStore(link.Address, new RedisMembers(() => Task.FromResult(link), serviceId))
{
    private readonly RedisRecords _records = new(link, serviceId, time);

    public static async Task<RedisStore> OpenAsync(RedisAddress address, string serviceId)
    {
        var link = await RedisLink.OpenAsync(address, RedisRecords.UnusedKeyOf(serviceId)).ConfigureAwait(false);
        return new(link, serviceId, TimeProvider.System);
    }

    public override void LogTo(ILogger log) => link.LogTo(log);

    public override Task<RawRecord?> ReadAsync(RecordName name) => _records.ReadAsync(name);

    public override Task<string?> WriteAsync(RecordName name, string? expected, byte[] value) => _records.WriteAsync(name, expected, value);

    public override Task<bool> DeleteAsync(RecordName name, string expected) => _records.DeleteAsync(name, expected);

    public override Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count) => _records.ScanAsync(prefix, cursor, count);

    public override Task<string?> FindRiskAsync(bool mustBeDurable) => _records.FindRiskAsync(mustBeDurable);

    public override Task KeepAsync(IReadOnlyList<RawRecord> records) => _records.KeepAsync(records);

    public override async Task<string?> FindMissingRightsAsync()
    {
        await link.CheckUnreportedRightsAsync().ConfigureAwait(false);
        var missing = await link.FindMissingAsync("HGET", "HSET").ConfigureAwait(false);
        return missing.Length == 0 ? null : link.Refuse(missing).Message;
    }

    public override ValueTask DisposeAsync() => link.DisposeAsync();
}
