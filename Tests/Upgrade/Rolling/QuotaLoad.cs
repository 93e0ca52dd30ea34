using Throttle.Core;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>
/// Requests without an id, one at a time. Every grant must be counted. A call that fails may have been counted, too. And the one call in
/// flight when a silo ends may count twice: the silo has passed it on, and the client sends it again.
/// </summary>
internal sealed class QuotaLoad(Clients clients, string rule, bool isStored) : ILoad
{
    // A prime, so that every key meets every route.
    private const int Keys = 23;

    // A write reserves the permits of 10 s, at a million a day.
    private const long BatchPermits = 115;

    private readonly long[] _granted = new long[Keys];
    private readonly long[] _sent = new long[Keys];

    public int StepsPerStage => Keys * clients.RouteCount;

    public TimeSpan Pause => TimeSpan.FromMilliseconds(10);

    public bool IsStored => isStored;

    public async Task StepAsync(int step, Counts counts)
    {
        var key = step % Keys;
        var decision = await clients.CallAsync($"a permit of {rule}/{key}", step, AskAsync, answer => answer.Error);
        _granted[key]++;
        counts.Require($"Quota ({rule}): requests granted", $"step {step}", decision.IsAllowed);

        ValueTask<Decision> AskAsync(Route route)
        {
            _sent[key]++;
            return route.Throttle.AcquireAsync([(rule, $"{key}")]);
        }
    }

    public async Task CheckAsync(Counts counts, Disruptions disruptions)
    {
        var mostWasted = disruptions.Crashes * BatchPermits;
        long excess = 0;
        for (var key = 0; key < Keys; key++)
        {
            var bucket = await clients.InspectAsync(key, rule, $"{key}");
            var used = bucket.Limit - bucket.Remaining;
            counts.Compare($"Quota ({rule}): grants that are counted", $"key {key}", _granted[key], Math.Min(used, _granted[key]));
            excess += Math.Max(0, used - _sent[key] - mostWasted);
            var beyond = await clients.AcquireAsync(key, new([(rule, $"{key}")], bucket.Limit - _granted[key] + 1));
            counts.Require($"Quota ({rule}): one permit too many is refused", $"key {key}", !beyond.IsAllowed);
        }

        counts.Compare($"Quota ({rule}): counted twice, at most one a stop", "all keys", 0, excess, slack: disruptions.Stops);
    }
}
