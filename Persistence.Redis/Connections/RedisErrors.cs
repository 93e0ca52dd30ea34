using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>Sorts the exceptions of the Redis client. An error within a script keeps only its text, so the text decides.</summary>
internal static class RedisErrors
{
    public static bool IsOfRedis(Exception e) => e is RedisException or RedisCommandException or TimeoutException or ObjectDisposedException;

    /// <summary>Whether a server that is no longer the primary would fail in this way.</summary>
    public static bool SuggestsNewPrimary(Exception e) => e is RedisConnectionException or TimeoutException || Says(e, "READONLY", "MASTERDOWN", "to a replica");

    /// <summary>Whether the server lacks the database of the connection string.</summary>
    public static bool LacksDatabase(Exception e) => Says(e, "database does not exist", "DB index is out of range");

    /// <summary>Whether an ACL forbids the command or its key, or the command was removed.</summary>
    public static bool IsForbidden(Exception e) => e is RedisException and not RedisConnectionException
        && Says(e, "NOPERM", "ACL failure", "user executing the script", "unknown command");

    /// <summary>Whether a script has met a missing right, and Redis does not say which.</summary>
    public static bool HidesCommand(Exception e) => Says(e, "user executing the script");

    /// <summary>Whether the script of a group did not start, and never will: the keys must share a slot, or Redis before 7 cannot parse its flags.</summary>
    public static bool RefusesGroups(Exception e) =>
        e is RedisServerException or RedisCommandException && Says(e, "CROSSSLOT", "same slot", "single slot", "Error compiling script");

    /// <summary>Returns the fields of a hash; none if the key has a value of another type, and so is not Throttle's.</summary>
    public static async Task<T[]> OfHashAsync<T>(Task<T[]> reading)
    {
        try
        {
            return await reading.ConfigureAwait(false);
        }
        catch (RedisServerException e) when (Says(e, "WRONGTYPE"))
        {
            return [];
        }
    }

    private static bool Says(Exception e, params string[] texts) => Array.Exists(texts, text => e.Message.Contains(text, StringComparison.Ordinal));
}
