using System.Runtime.InteropServices;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>The permits of one request or hub call. It takes them from all of its rules or from none, and holds their leases until it is disposed.</summary>
/// <param name="throttle">The throttle.</param>
/// <param name="time">Measures the wait, and renews the leases.</param>
/// <param name="apart">The rules that need a decision of their own; null for none.</param>
internal sealed class Admission(EndpointThrottle throttle, TimeProvider time, ICollection<string>? apart = null) : IAsyncDisposable
{
    private readonly List<(string? Rule, Decision Decision, HeldLease? Lease)> _taken = new(1);

    /// <summary>The rule that was asked last; null if that were all rules that match.</summary>
    public string? Rule { get; private set; }

    /// <summary>The allowed decisions, each with the rule that was named for it.</summary>
    public ReadOnlySpan<(string? Rule, Decision Decision, HeldLease? Lease)> Taken => CollectionsMarshal.AsSpan(_taken);

    /// <summary>Returns the part of an allowed decision that some of its rules have.</summary>
    public static Decision PartOf(Decision decision, Func<RuleDecision, bool> isIncluded)
    {
        // Only the whole decision keeps the id of its request.
        RuleDecision[] rules = [.. decision.Rules.Where(isIncluded)];
        var decisive = Enumerable.Range(0, rules.Length).Where(i => rules[i] is { Rule.Mode: RuleMode.Enforce, PaidBy: null })
            .OrderBy(i => rules[i].Limiter.Remaining).FirstOrDefault(-1);
        return rules.Length == decision.Rules.Count ? decision : Decision.Of(default, rules, decisive, isAllowed: true, TimeSpan.Zero, decision.At);
    }

    /// <summary>Asks the rules in order, and each of them once. All of them share the request's wait.</summary>
    /// <remarks>A request that may wait names the later rules, too. A throttle that ignores them is asked for each in its turn.</remarks>
    /// <param name="request">The request, without a rule.</param>
    /// <param name="rules">See <see cref="NamedRules.Of(IThrottleMetadata)"/>; at least one.</param>
    /// <param name="acquire">Asks the throttle.</param>
    /// <returns>The refusal, or else the last decision.</returns>
    public async ValueTask<Decision> AskAsync(ThrottleRequest request, string?[] rules, Func<ThrottleRequest, ValueTask<Decision>> acquire)
    {
        var (startedAt, isAllowed) = (time.GetTimestamp(), false);
        try
        {
            for (var i = 0; i < rules.Length; i++)
            {
                if (i > 0 && HasAsked(rules[i]))
                {
                    continue;
                }

                var waited = i == 0 ? TimeSpan.Zero : time.GetElapsedTime(startedAt);
                var asked = request with { Rule = Rule = rules[i], MaxWait = request.MaxWait > waited ? request.MaxWait - waited : TimeSpan.Zero };
                asked = i < rules.Length - 1 ? WithLaterRules(asked, rules[(i + 1)..]) : asked;
                var decision = await acquire(asked).ConfigureAwait(false);
                Rule = LastRuleOf(asked, decision);
                if (!decision.IsAllowed)
                {
                    return decision;
                }

                _taken.Add((rules[i], decision, HeldLease.Of(throttle.OwnerOf(decision), decision, time)));
            }

            isAllowed = true;
            return _taken[^1].Decision;
        }
        finally
        {
            await (isAllowed ? Task.CompletedTask : GiveBackAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends the leases. A second call has no effect.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var (_, _, lease) in _taken)
        {
            await (lease?.DisposeAsync() ?? default).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the rule that would have been asked last, if the rules of a request had been asked in turn.</summary>
    private static string? LastRuleOf(in ThrottleRequest asked, Decision decision) =>
        Array.FindLast(asked.Others, part => decision.IsAllowed || part.Rule == decision.Rule?.Id).Rule ?? asked.Rule;

    /// <summary>Waiting for one rule after the other would let the caller go later than the first has counted it.</summary>
    private ThrottleRequest WithLaterRules(in ThrottleRequest request, string?[] later)
    {
        var returnable = IRemoteThrottle.Returnable(throttle.Inner, request);
        return request.MaxWait == TimeSpan.Zero || IsApart(request.Rule)
            ? returnable
            : returnable.WithRules(later.OfType<string>().Where(rule => !IsApart(rule) && !HasAsked(rule)));
    }

    private bool IsApart(string? rule) => rule is not null && apart?.Contains(rule) == true;

    private bool HasAsked(string? rule) => _taken.Exists(taken => taken.Decision.Rules.Any(answer => answer.Rule.Id == rule));

    private async Task GiveBackAsync()
    {
        await DisposeAsync().ConfigureAwait(false);
        var taken = _taken.ToArray();
        _taken.Clear();
        var returns = taken.Select(each => throttle.OwnerOf(each.Decision).ReturnAsync(each.Decision, CancellationToken.None).AsTask());
        await Task.WhenAll(returns).ConfigureAwait(false);
    }
}
