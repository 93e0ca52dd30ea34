using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>Writes records that have the expected tag. The result is the new tag; null if nothing was written.</summary>
internal sealed class RedisWrites(RedisLink link, TimeProvider time) : RedisOperation<RedisWrites.Write, string?>(link, time)
{
    private const int ValuesPerWrite = 3;

    // A tag of 32 characters without data is a record that Orleans' provider has cleared.
    private const string Function = """
        local function write(key, expected, new, data)
          local tag = redis.call('HGET', key, 'etag') or ''
          if tag ~= expected and not (expected == '' and #tag == 32 and redis.call('HSTRLEN', key, 'data') == 0) then return 0 end
          redis.call('HSET', key, 'etag', new, 'data', data)
          return 1
        end
        """;

    private const string Script = $"{Function} return write(KEYS[1], ARGV[1], ARGV[2], ARGV[3])";

    private const string GroupScript = $$"""
        {{Function}}
        local answers = {}
        for i = 1, #KEYS do
          local ok, answer = pcall(write, KEYS[i], ARGV[3 * i - 2], ARGV[3 * i - 1], ARGV[3 * i])
          answers[i] = ok and answer
        end
        return answers
        """;

    protected override async Task<string?> SendAsync(IDatabase database, Write call) =>
        Parse(call, await EvaluateAsync(database, Script, [call]).ConfigureAwait(false));

    protected override Task<RedisResult> SendGroupAsync(IDatabase database, Write[] calls) => EvaluateAsync(database, GroupScript, calls);

    protected override string? Parse(Write call, RedisResult answer) => (bool)answer ? call.Tag : null;

    private static Task<RedisResult> EvaluateAsync(IDatabase database, string script, ReadOnlySpan<Write> calls)
    {
        var (keys, values) = (new RedisKey[calls.Length], new RedisValue[calls.Length * ValuesPerWrite]);
        for (var i = 0; i < calls.Length; i++)
        {
            var at = i * ValuesPerWrite;
            (keys[i], values[at], values[at + 1], values[at + 2]) = (calls[i].Key, calls[i].Expected, calls[i].Tag, calls[i].Value);
        }

        return database.ScriptEvaluateAsync(script, keys, values, CommandFlags.DemandMaster);
    }

    /// <summary>One write. The expected tag is empty if there must be no record.</summary>
    internal sealed record Write(string Key, string Expected, string Tag, byte[] Value);
}
