using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>Deletes records that have the expected tag.</summary>
/// <remarks>Deletions never share a script with writes: after a script's first change, Redis no longer holds it to <c>maxmemory</c>.</remarks>
internal sealed class RedisDeletions(RedisLink link, TimeProvider time) : RedisOperation<(string Key, string Expected), bool>(link, time)
{
    private const string Function = """
        local function delete(key, expected)
          return (redis.call('HGET', key, 'etag') or '') == expected and redis.call('DEL', key) or 0
        end
        """;

    private const string Script = $"{Function} return delete(KEYS[1], ARGV[1])";

    private const string GroupScript = $$"""
        {{Function}}
        local answers = {}
        for i = 1, #KEYS do
          local ok, answer = pcall(delete, KEYS[i], ARGV[i])
          answers[i] = ok and answer
        end
        return answers
        """;

    protected override async Task<bool> SendAsync(IDatabase database, (string Key, string Expected) call) =>
        Parse(call, await EvaluateAsync(database, Script, [call]).ConfigureAwait(false));

    protected override Task<RedisResult> SendGroupAsync(IDatabase database, (string Key, string Expected)[] calls) =>
        EvaluateAsync(database, GroupScript, calls);

    protected override bool Parse((string Key, string Expected) call, RedisResult answer) => (bool)answer;

    private static Task<RedisResult> EvaluateAsync(IDatabase database, string script, (string Key, string Expected)[] calls) => database.ScriptEvaluateAsync(
        script, Array.ConvertAll(calls, call => (RedisKey)call.Key), Array.ConvertAll(calls, call => (RedisValue)call.Expected), CommandFlags.DemandMaster);
}
