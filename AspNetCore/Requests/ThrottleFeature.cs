using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http;
using Throttle.Core;

namespace Throttle.AspNetCore.Requests;

/// <summary>Remembers which rules a request has asked, so that it pays each only once. An error page runs the pipeline again, and an endpoint may name a rule that has matched already.</summary>
internal sealed class ThrottleFeature : IThrottleFeature
{
    private readonly List<string?> _asked = [];
    private readonly List<Decision> _decisions = [];

    public Decision Decision => _decisions.Count > 0 ? _decisions[^1] : throw new InvalidOperationException("Nothing has been answered yet.");

    /// <summary>All decisions, in order.</summary>
    public ReadOnlySpan<Decision> Decisions => CollectionsMarshal.AsSpan(_decisions);

    /// <summary>Returns those of some rules that a request has not asked yet. Null stands for all rules that match.</summary>
    public static string?[] NotAsked(HttpContext context, string?[] rules) =>
        context.Features.Get<IThrottleFeature>() is ThrottleFeature feature ? Array.FindAll(rules, rule => !feature.Has(rule)) : rules;

    /// <summary>Whether this rule was asked already, or with null all rules that match. The rule of an endpoint takes their place.</summary>
    public bool Has(string? rule) => rule is null ? _asked.Count > 0 : _asked.Contains(rule);

    public void Add(string? rule, Decision decision)
    {
        _asked.Add(rule);
        foreach (var matched in decision.Rules)
        {
            _asked.Add(matched.Rule.Id);
        }

        _decisions.Add(decision);
    }

    /// <summary>Keeps the decisions so far out of the answer. A decision must be added next.</summary>
    public void ForgetDecisions() => _decisions.Clear();

    /// <summary>Replaces a decision by the part of it that still counts.</summary>
    public void Replace(Decision decision, Decision rest)
    {
        if (_decisions.FindIndex(other => ReferenceEquals(other, decision)) is >= 0 and var place)
        {
            _decisions[place] = rest;
        }
    }
}
