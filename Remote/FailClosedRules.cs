using System.Security.Cryptography;
using System.Text;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Remote.Messages;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <summary>
/// Finds the rules with <c>on-error: deny</c> or <c>local</c> that a request would match. If the server has not revealed the conditions
/// of a rule with <c>deny</c>, they are learned from its answers: the rule matches again if a request has the same attributes, with the
/// same values in those that the conditions test.
/// </summary>
internal sealed class FailClosedRules
{
    private const int MaxMatches = 20_000;
    private const int MaxShapeLength = 256;

    private readonly Dictionary<string, (Rule Rule, Wire.FailClosedRule Outline)> _rules;
    private readonly RecentCache<(string Rule, string Shape), Rule> _matches;
    private readonly RuleSet? _whole;
    private readonly RuleSet _local;
    private readonly HashedConditions _hashed;

    /// <summary>Reads the server's message.</summary>
    /// <exception cref="FormatException">The rules are those of a later version.</exception>
    /// <exception cref="InvalidRulesException">The rules are valid only in a later version.</exception>
    public FailClosedRules(Wire.FailClosedRules message)
    {
        (Tag, _matches) = (message.Tag, new(MaxMatches));
        _rules = message.Rules.ToDictionary(one => one.Rule, one => (RuleTerms.Parse(one.Rule, one.Terms), one), StringComparer.Ordinal);
        _whole = message.Whole ? new(message.Rules.Select(one => _rules[one.Rule].Rule)) : null;
        var local = _whole?.Rules ?? message.LocalRules.Select(one => RuleTerms.Parse(one.Rule, one.Terms));
        _local = new(local.Select(rule => IsOpenBlock(rule) ? rule with { InsteadOf = [] } : rule));
        _hashed = new(message.LocalRules);
        CountedLocally = [.. _local.Rules.Where(Counts).Select(rule => rule with { InsteadOf = [] })];
    }

    public string Tag { get; }

    /// <summary>The rules with <c>on-error: local</c>, to be asked by name.</summary>
    public IReadOnlyList<Rule> CountedLocally { get; }

    /// <summary>Whether a rule refuses requests that cannot be checked.</summary>
    public static bool Denies(Rule rule) => rule is { OnError: OnError.Deny, Mode: RuleMode.Enforce, Limit: not UnlimitedSpec };

    /// <summary>Remembers which of the conditional rules have matched a request.</summary>
    public void Learn(in ThrottleRequest request, Decision decision)
    {
        if (_whole is not null || _rules.Count == 0 || request.Rule is not null)
        {
            return;
        }

        foreach (var answer in decision.Rules)
        {
            var isNamed = Array.Exists(request.Others, part => part.Rule == answer.Rule.Id);
            if (!isNamed && Denies(answer.Rule) && _rules.TryGetValue(answer.Rule.Id, out var known) && known.Outline.Conditional)
            {
                var name = (answer.Rule.Id, ShapeOf(request.Attributes, known.Outline));
                _ = _matches.Find(name) ?? _matches.Add(name, answer.Rule);
            }
        }
    }

    /// <summary>Returns a rule that refuses the request in an outage; null if none is known.</summary>
    public Rule? Find(ThrottleRequest request)
    {
        if (_whole is not null)
        {
            return RulesOf(_whole, request).FirstOrDefault(Denies);
        }

        return LearnedRulesOf(request).FirstOrDefault() ?? RulesOf(_local, request).FirstOrDefault(Denies);
    }

    /// <summary>Returns a request that names those of its rules that count in this process; null if none is known.</summary>
    public ThrottleRequest? FindLocal(ThrottleRequest request)
    {
        ThrottleRequest[] parts =
        [
            .. from part in request.Split()
               from rule in RulesOf(_local, part)
               where Counts(rule)
               select part with { Rule = rule.Id, Id = request.Id, MaxWait = request.MaxWait },
        ];
        return parts.Length == 0 ? null : ThrottleRequest.AllOf(parts);
    }

    private static bool Counts(Rule rule) => rule is { OnError: OnError.Local, Mode: RuleMode.Enforce };

    /// <summary>Such a block fails open. Its callers must then not get more than the others.</summary>
    private static bool IsOpenBlock(Rule rule) => rule is { OnError: OnError.Allow, Limit: BlockSpec };

    private IEnumerable<Rule> RulesOf(RuleSet set, ThrottleRequest request)
    {
        var matches = MatchesOf(set, request with { Attributes = _hashed.AddTo(request.Attributes) });
        return matches.Select(index => VariantOf(set, index, request));
    }

    private IEnumerable<Rule> LearnedRulesOf(ThrottleRequest request)
    {
        if (request.Rule is { } named)
        {
            return _rules.TryGetValue(named, out var only) ? [only.Rule] : [];
        }

        return from known in _rules.Values
               where known.Outline.Conditional || HasKeyAndCost(known.Rule, request.Attributes)
               where !known.Outline.Conditional || _matches.Find((known.Rule.Id, ShapeOf(request.Attributes, known.Outline))) is not null
               select known.Rule;
    }

    private static int[] MatchesOf(RuleSet set, in ThrottleRequest request)
    {
        if (request.Rule is { } named)
        {
            return set.IndexOf(named) is >= 0 and var index ? [index] : [];
        }

        return set.MatchAll(request.Attributes);
    }

    /// <summary>Returns a rule as it holds for the caller's key and plan.</summary>
    private static Rule VariantOf(RuleSet set, int index, in ThrottleRequest request)
    {
        var rule = set.Rules[index];
        var seen = request with { Attributes = set.AttributesFor(index, request.Attributes) };
        var plan = rule.Plans is { } plans ? seen.Attributes.FindPlan(plans.By) ?? (request.Key is null ? "" : null) : null;
        return set.RuleFor(index, KnownRules.KeyOf(rule, seen), CallerText.Of(plan, null));
    }

    private static bool HasKeyAndCost(Rule rule, Attributes attributes) =>
        rule.Key.All(part => attributes.Find(part.Attribute) is not null) && (rule.Cost.Terms ?? []).All(term => attributes.Find(term.Attribute) is not null);

    /// <summary>Returns a text of bounded length that is equal for requests that a rule's conditions cannot tell apart.</summary>
    private static string ShapeOf(in Attributes attributes, Wire.FailClosedRule outline)
    {
        var shape = new StringBuilder();
        foreach (var (name, value) in attributes.OrderBy(attribute => attribute.Name, StringComparer.Ordinal))
        {
            var tested = outline.Attributes.Contains(name) ? value : "";
            shape.Append((char)Math.Min(name.Length, short.MaxValue)).Append(name).Append((char)Math.Min(tested.Length, short.MaxValue)).Append(tested);
        }

        return shape.Length <= MaxShapeLength ? shape.ToString() : Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(shape.ToString())));
    }
}
