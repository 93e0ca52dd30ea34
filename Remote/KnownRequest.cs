using Throttle.Core;
using Throttle.Core.Prefetching;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Remote;

/// <summary>A request that was sent recently, and the only rule that decides it.</summary>
internal sealed class KnownRequest(RequestContent content)
{
    // After the server has said that only itself can answer the request.
    private const long PauseTicks = Ticks.PerSecond;

    private CallFrequency _frequency;
    private Decider? _decider;
    private RequestSupply? _supply;
    private long _pausesUntil;

    public RequestContent Content => content;

    /// <summary>The permits that were taken ahead; null while that is not done.</summary>
    public RequestSupply? Supply => Volatile.Read(ref _supply);

    /// <summary>Counts a request, and returns the rule if permits should be taken ahead; null if not.</summary>
    public Decider? DeciderIfAskedOften(long now)
    {
        var decider = Volatile.Read(ref _decider);
        return _frequency.IsOftenAt(now, decider?.Rule.Prefetch.Permits > 0) && now >= Volatile.Read(ref _pausesUntil) ? decider : null;
    }

    /// <summary>Learns from the server's answer to the request.</summary>
    public void Learn(in ThrottleRequest request, Decision decision)
    {
        var only = decision.Rules is [{ Error: null, IsLocal: false } one] && one.Rule.MayPrefetch() ? one : default;

        // Only the server finds a cost in the parameters of a path.
        only = only.Rule?.FindPrice(request.Attributes) is null ? default : only;
        var known = Volatile.Read(ref _decider);
        if (!ReferenceEquals(known?.Rule, only.Rule) || !string.Equals(known?.Key, only.Key, StringComparison.Ordinal))
        {
            Volatile.Write(ref _decider, only.Rule is null ? null : new(only.Rule, only.Key));
        }

        if (only.Rule is not null && Supply is { } supply)
        {
            supply.Learn(only.Rule.CostOf(request.Attributes, request.Cost), only.Limiter);
        }
    }

    /// <summary>Forgets the rule until the server answers the request again.</summary>
    public void Forget() => Volatile.Write(ref _decider, null);

    /// <summary>Takes no permits ahead for a while.</summary>
    public void Pause(long now) => Volatile.Write(ref _pausesUntil, now + PauseTicks);

    /// <summary>Replaces the supply, unless another thread has done so.</summary>
    public bool TryReplace(RequestSupply? before, RequestSupply? after) => Interlocked.CompareExchange(ref _supply, after, before) == before;

    /// <summary>The rule that decides a request, and the key of the bucket.</summary>
    internal sealed record Decider(Rule Rule, string Key);
}
