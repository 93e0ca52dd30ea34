using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Remote.Messages;
using Throttle.Server.Access;
using Throttle.Server.Hosting;
using Throttle.Server.Http;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <summary>
/// Tells the client of one stream which rules have <c>on-error: deny</c> or <c>local</c>, so that it can apply them in an outage.
/// The patterns of conditions may be secrets, so only a caller that may read all rules gets them. Others get the names
/// of the attributes that the conditions test, and <see cref="LocalRuleMessages"/>.
/// </summary>
internal sealed class FailClosedFeed(IRules rules, HttpContext context)
{
    private static readonly ConditionalWeakTable<RuleSet, Wire.FailClosedRules> Outlines = new();
    private static readonly ConditionalWeakTable<RuleSet, Wire.FailClosedRules> Wholes = new();

    private string? _tag = context.Request.Headers[ClientHeaders.FailClosed];
    private RuleSet? _seen;

    /// <summary>Returns the rules if the client has asked for them and does not know them yet; otherwise null.</summary>
    public Wire.FailClosedRules? TakeChange()
    {
        if (_tag is null || ReferenceEquals(_seen, rules.Current))
        {
            return null;
        }

        var (known, message) = (_tag, MessageOf(_seen = rules.Current));
        _tag = message.Tag;
        return string.Equals(known, _tag, StringComparison.Ordinal) ? null : message;
    }

    private static bool AppliesInOutage(Rule rule) =>
        rule is { OnError: not OnError.Allow, Mode: RuleMode.Enforce } && rule.AllLimits.Any(limit => limit is not UnlimitedSpec);

    private static Wire.FailClosedRules WholeOf(RuleSet set)
    {
        var needed = set.Rules.Where(rule => AppliesInOutage(rule) || rule.InsteadOf.Count > 0).Select(set.AsMatched).ToList();
        var ids = needed.Select(rule => rule.Id).ToHashSet(StringComparer.Ordinal);
        return Tagged(set, isWhole: true, needed.Select(rule => new Wire.FailClosedRule
        {
            Rule = rule.Id,
            Terms = RuleTerms.WriteWhole(rule with { InsteadOf = [.. rule.InsteadOf.Where(ids.Contains)] }),
        }), local: []);
    }

    private static Wire.FailClosedRules OutlineOf(RuleSet set)
    {
        var exceptions = set.Rules.SelectMany(rule => rule.InsteadOf, (rule, id) => (rule, id)).ToLookup(pair => pair.id, pair => pair.rule, StringComparer.Ordinal);
        var denying = set.Rules.Where(rule => AppliesInOutage(rule) && rule.OnError == OnError.Deny).Select(set.AsMatched);
        var outlines = denying.Select(rule => OutlineOf(rule, exceptions[rule.Id]));
        return Tagged(set, isWhole: false, outlines, LocalRuleMessages.Write(set, isShown: _ => true));
    }

    private static Wire.FailClosedRule OutlineOf(Rule rule, IEnumerable<Rule> exceptions)
    {
        var deciding = exceptions.Prepend(rule).SelectMany(DecidingAttributes).Distinct(StringComparer.Ordinal).ToList();
        return new()
        {
            Rule = rule.Id,
            Terms = RuleTerms.Write(rule),
            Conditional = rule.Match.Count > 0 || rule.OnlyByName || exceptions.Any() || deciding.Count > 0,
            Attributes = { deciding },
        };
    }

    /// <summary>Returns the attributes whose values decide whether a rule limits a request. Those that it only needs to find or to miss are left out.</summary>
    private static IEnumerable<string> DecidingAttributes(Rule rule) => rule.Match
        .Where(condition => condition.Kind is ConditionKind.Matches or ConditionKind.Not)
        .Select(condition => condition.Attribute)
        .Concat(rule.Percent < 100 ? rule.Key.Select(part => part.Attribute) : [])
        .Concat(rule.Plans is { } plans && rule.AllLimits.Any(limit => limit is UnlimitedSpec) ? [plans.By] : []);

    private static Wire.FailClosedRules Tagged(
        RuleSet set, bool isWhole, IEnumerable<Wire.FailClosedRule> rules, IEnumerable<Wire.FailClosedRule> local)
    {
        // The version is hashed, too: conditions that the message hides may have changed, and the client must then learn them anew.
        var message = new Wire.FailClosedRules { Tag = FormattableString.Invariant($"{set.Version}"), Whole = isWhole, Rules = { rules } };
        message.LocalRules.Add(local);
        message.Tag = Convert.ToHexString(SHA256.HashData(message.ToByteArray()), 0, 16);
        return message;
    }

    private Wire.FailClosedRules MessageOf(RuleSet set)
    {
        var outline = Outlines.GetValue(set, OutlineOf);
        if (context.User.Identity is CallerIdentity { Token: { IsLimited: true } token })
        {
            var covered = outline.Rules.Where(one => token.Covers(one.Rule));
            return Tagged(set, isWhole: false, covered, LocalRuleMessages.Write(set, token.Covers));
        }

        return outline.Rules.Count + outline.LocalRules.Count > 0 && MayReadAll() ? Wholes.GetValue(set, WholeOf) : outline;
    }

    /// <remarks>The authentication of a request is cached, and a stream can outlive its token. So the token is checked here, at each change.</remarks>
    private bool MayReadAll()
    {
        var read = context.RequestServices.GetRequiredService<IOptionsMonitor<TokenOptions>>().Get(TokenPolicies.Read);
        return !read.HaveTokens() ? LoopbackHosts.FaultOf(context) is null
            : TokenHandler.BearerOf(context.Request) is { } given
                && read.Check(given, context.Connection.RemoteIpAddress).Token is { IsLimited: false } token
                && token.Scopes.HasFlag(AccessScopes.Read);
    }
}
