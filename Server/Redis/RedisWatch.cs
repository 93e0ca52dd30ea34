using System.Globalization;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Server.Redis;

/// <summary>The keys that a connection watches, with the state that their buckets had at first.</summary>
internal sealed class RedisWatch
{
    /// <summary>The most keys that one connection can watch.</summary>
    public const int MaxKeys = RespLimits.MaxArguments;

    private const int KeyBytes = 100;

    private readonly Dictionary<string, State> _keys = new(StringComparer.Ordinal);

    /// <summary>The number of watched keys.</summary>
    public int Count => _keys.Count;

    /// <summary>An estimate of the memory of the keys.</summary>
    public int Bytes { get; private set; }

    /// <summary>Watches additional keys. A key that is already watched keeps its first state.</summary>
    /// <exception cref="RedisException">There would be too many keys, or a bucket does not answer.</exception>
    public async ValueTask AddAsync(IInlineLimits limits, string[] keys)
    {
        string[] added = [.. keys.Distinct(StringComparer.Ordinal).Where(key => !_keys.ContainsKey(key))];
        if (_keys.Count + added.Length > MaxKeys)
        {
            throw new RedisException(string.Create(
                CultureInfo.InvariantCulture, $"ERR {_keys.Count + added.Length} keys are too many to watch; a connection may watch {MaxKeys}."));
        }

        var states = await LookAsync(limits, added).ConfigureAwait(false);
        for (var i = 0; i < added.Length; i++)
        {
            _keys.Add(added[i], states[i]);
            Bytes += KeyBytes + (sizeof(char) * added[i].Length);
        }
    }

    /// <summary>Whether a bucket has changed: permits were taken or given back, or the bucket has become full.</summary>
    /// <exception cref="RedisException">A bucket does not answer.</exception>
    public async ValueTask<bool> IsChangedAsync(IInlineLimits limits)
    {
        string[] keys = [.. _keys.Keys];
        var states = await LookAsync(limits, keys).ConfigureAwait(false);
        return keys.Where((key, i) => _keys[key].IsChangedTo(states[i])).Any();
    }

    private static async ValueTask<State[]> LookAsync(IInlineLimits limits, string[] keys)
    {
        var calls = Array.ConvertAll(keys, key => InlineCall.Look(RateCommands.Space, key));
        var decisions = await KeyCommands.AskEachAsync(limits, calls).ConfigureAwait(false);
        return Array.ConvertAll(decisions, State.Of);
    }

    /// <summary>The part of a bucket's state that time alone does not change.</summary>
    /// <param name="Limit">Its limit; 0 for a full bucket.</param>
    /// <param name="FullAt">The instant at which the bucket is full, by its owner's clock. Time alone does not change it.</param>
    /// <param name="Remaining">The remaining permits. Time alone can only increase them.</param>
    private readonly record struct State(long Limit, long FullAt, long Remaining)
    {
        public bool IsChangedTo(State later) => Limit != later.Limit || FullAt != later.FullAt || later.Remaining < Remaining;

        public static State Of(LimiterDecision decision) => decision.ResetAfterTicks == 0
            ? default
            : new(decision.Limit, Ticks.Add(decision.Grant.ValidAt, decision.ResetAfterTicks), decision.Remaining);
    }
}
