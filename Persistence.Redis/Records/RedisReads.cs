using StackExchange.Redis;
using Throttle.Grains.Storage;

namespace Throttle.Persistence.Redis;

/// <summary>Reads records and leftovers. A key of another type counts as no record.</summary>
internal sealed class RedisReads(RedisLink link, TimeProvider time) : RedisOperation<(string Key, RecordName Name), RawRecord?>(link, time)
{
    // Orleans' provider can leave a cleared record behind, with a tag of this length and no data. Our tags are shorter, so an emptied record is damage.
    private const int OrleansTagLength = 32;

    // Without the flag, Redis would hold the script while writes are paused. EVAL_RO would need another right.
    // The script stops after 1 MiB, because Lua and the client each hold a copy of the whole answer.
    private const string GroupScript = "#!lua flags=no-writes\n" + """
        local answers, bytes = {}, 0
        for i = 1, #KEYS do
          local fields = redis.pcall('HMGET', KEYS[i], 'etag', 'data')
          if fields.err then
            answers[i] = false
          elseif fields[1] or fields[2] then
            answers[i] = fields
            bytes = bytes + #(fields[2] or '')
            if bytes >= 1048576 then break end
          else
            answers[i] = 0
          end
        end
        return answers
        """;

    // The text is sent each time. Redis cannot see the flag behind a hash that it has forgotten, and would hold that command too.
    private const CommandFlags GroupFlags = CommandFlags.DemandMaster | CommandFlags.NoScriptCache;

    private static readonly RedisValue[] Fields = ["etag", "data"];

    /// <summary>Whether a key is only the rest of a cleared record.</summary>
    public static bool IsLeftover(RawRecord? raw) => raw is { Value: [], Tag.Length: OrleansTagLength };

    protected override async Task<RawRecord?> SendAsync(IDatabase database, (string Key, RecordName Name) call) =>
        await RedisErrors.OfHashAsync(database.HashGetAsync(call.Key, Fields, CommandFlags.DemandMaster)).ConfigureAwait(false) is [var tag, var value]
            ? RecordOf(call.Name, tag, (byte[]?)value ?? [])
            : null;

    protected override Task<RedisResult> SendGroupAsync(IDatabase database, (string Key, RecordName Name)[] calls) =>
        database.ScriptEvaluateAsync(GroupScript, Array.ConvertAll(calls, call => (RedisKey)call.Key), Array.Empty<RedisValue>(), GroupFlags);

    protected override RawRecord? Parse((string Key, RecordName Name) call, RedisResult answer) =>
        answer.Length == Fields.Length ? RecordOf(call.Name, (string?)answer[0], (byte[]?)answer[1] ?? []) : null;

    protected override bool MayRepeatAfter(RedisServerException error) => true;

    private static RawRecord? RecordOf(RecordName name, string? tag, byte[] value) =>
        value.Length == 0 && tag is null ? null : new(name, tag ?? "", value);
}
