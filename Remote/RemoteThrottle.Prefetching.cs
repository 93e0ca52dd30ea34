using System.Diagnostics.CodeAnalysis;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Prefetching;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <content>Takes permits ahead for requests that are made often, so that most of them need no message.</content>
public sealed partial class RemoteThrottle
{
    private const int MaxKnownRequests = 10_000;

    private readonly RecentCache<RequestContent, KnownRequest> _recent = new(MaxKnownRequests);
    private readonly PermitSupplies _supplies;

    /// <inheritdoc/>
    public bool TryReserve(in ThrottleRequest request, [NotNullWhen(true)] out Decision? decision) => TryAnswer(request, out _, out decision);

    /// <summary>Answers a request from permits that were taken ahead.</summary>
    /// <param name="request">The request.</param>
    /// <param name="known">What is known of such requests, to learn from the server's answer; null if it can never be answered here.</param>
    /// <param name="decision">The answer, when true is returned.</param>
    private bool TryAnswer(in ThrottleRequest request, out KnownRequest? known, [NotNullWhen(true)] out Decision? decision)
    {
        (known, decision) = (null, null);
        if (!_supplies.IsOpen || request is not { Id: null, MaxWait.Ticks: 0, Cost: > 0 and <= Limits.MaxPermits })
        {
            return false;
        }

        var content = new RequestContent(request);
        known = _recent.Find(content) ?? _recent.Add(content, new(content));
        var now = _supplies.Now;
        decision = (known.Supply ?? StartSupply(known, now))?.TryAnswer(request, now);
        return decision is not null;
    }

    /// <returns>The new supply; null if the request is not made often enough, or cannot be answered here.</returns>
    private RequestSupply? StartSupply(KnownRequest known, long now)
    {
        if (known.DeciderIfAskedOften(now) is not { } decider)
        {
            return null;
        }

        var supply = new RequestSupply(_supplies, known, decider, AskAheadAsync);
        if (!known.TryReplace(null, supply))
        {
            return null;
        }

        _supplies.Add(supply);
        return supply;
    }

    private ValueTask<Wire.PrefetchResponse> AskAheadAsync(Wire.PrefetchRequest request) =>
        CallAsync((server, call) => server.PrefetchAsync(request, call), isRepeatable: false, CancellationToken.None);

    /// <summary>Asks buckets again, because a call of this process may have made permits available.</summary>
    private void ForgetRefusals(IEnumerable<(string Rule, string Key)> buckets)
    {
        foreach (var supply in _supplies.Active.OfType<RequestSupply>())
        {
            if (buckets.Any(bucket => supply.IsOf(bucket.Rule, bucket.Key)))
            {
                supply.ForgetRefusal();
            }
        }
    }

    /// <summary>Returns all permits, and then ends the connection.</summary>
    private async Task EndAsync()
    {
        await _supplies.StopAsync().ConfigureAwait(false);
        _supplies.Dispose();
        _asking.Dispose();
        _rules.Dispose();
    }
}
