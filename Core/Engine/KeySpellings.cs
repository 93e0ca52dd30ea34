using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Chooses between the normal key of a request and its written key, as far as that needs no bucket.</summary>
internal sealed class KeySpellings(KeyOverrides overrides, MonotonicClock clock)
{
    /// <summary>Returns the call that an override decides, or else one that may have a <see cref="BucketCall.WrittenKey"/>.</summary>
    /// <param name="normal">The call with the normal key.</param>
    /// <param name="request">The attributes of the request.</param>
    /// <param name="seen">The attributes that have made the normal key.</param>
    public BucketCall Choose(in BucketCall normal, in Attributes request, in Attributes seen)
    {
        if (!IsRespelled(normal.Rule, request, seen))
        {
            return normal;
        }

        var mayBeStored = MayBeStored(normal);
        if (!mayBeStored && overrides.Count == 0)
        {
            return normal;
        }

        var written = WrittenKeyOf(normal.Rule, request, seen);
        if (written == normal.Key)
        {
            return normal;
        }

        if (ClaimedOverrides.HasAny(overrides, normal.Set, normal.Index, request, clock.Now))
        {
            return Choose(normal, request.WithoutClaimedBase(), seen);
        }

        var own = WithKey(normal, written);
        var isBlocked = normal.Rule.Limit is BlockSpec && RankOf(normal.Override) >= RankOf(own.Override);
        if (isBlocked)
        {
            return normal;
        }

        if (IsExempt(normal) && !IsExempt(own) && IsPathGuessed(normal.Rule, request, seen))
        {
            // No other spelling earns an exemption.
            return own;
        }

        var chosen = FindOverriddenKey(normal, written) is { } overridden ? WithKey(normal, overridden) : normal;
        return mayBeStored && chosen.Key != written ? chosen with { WrittenKey = written } : chosen;
    }

    /// <summary>Returns the same call for another key, with the limit of that key.</summary>
    public BucketCall WithKey(in BucketCall call, string key) =>
        new BucketCall(call.Set, call.Index, key, call.Permits).By(call.Caller).With(overrides, clock);

    /// <summary>Returns the value of each part of a key.</summary>
    public static string[] ValuesOf(Rule rule, string key) => rule.Key.Count < 2 ? [key] : [.. BucketKey.Split(key)];

    /// <summary>Returns the key of a request as it is written. It has the parameters that the rule has seen.</summary>
    public static string WrittenKeyOf(Rule rule, in Attributes request, in Attributes seen) =>
        rule.KeyOf(seen.Behind([.. request]), missing: "");

    private static bool IsRespelled(Rule rule, in Attributes request, in Attributes seen)
    {
        foreach (var part in rule.Key.AsSpan())
        {
            if (request.Find(part.Attribute) is { } value && value != seen.Find(part.Attribute))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether the key has another path than the request, although the backend may tell the two apart.</summary>
    private static bool IsPathGuessed(Rule rule, Attributes request, Attributes seen) =>
        (request.Spellings & OtherSpellings.OfPaths) != OtherSpellings.None
        && rule.Key.Any(part => Spelling.IsPath(part.Attribute) && request.Find(part.Attribute) != seen.Find(part.Attribute));

    private static bool IsExempt(in BucketCall call) => call.Rule is { Override: not null, Limit: UnlimitedSpec };

    /// <summary>A bucket that refills within a minute is not worth a further message, and a shadow rule must not delay a request.</summary>
    private static bool MayBeStored(in BucketCall call)
    {
        var set = call.Set;
        if (set.Rules[call.Index].Mode != RuleMode.Enforce)
        {
            return false;
        }

        return KeepsState(call.Rule) || set.ChainOf(call.Index).Any(index => KeepsState(set.Rules[index]));
    }

    private static bool KeepsState(Rule rule) => rule.AllLimits.Any(
        limit => limit.HasBuckets && (limit.RefillTicks > TimeSpan.TicksPerMinute || rule.IsPersisted()));

    /// <summary>The override of a whole key ranks highest, and then the longest pattern.</summary>
    private static int RankOf(KeyOverride? found)
    {
        if (found is null || KeyPattern.Of(found.Key) is not { } pattern)
        {
            return -1;
        }

        return pattern.Kind == KeyPatternKind.Whole ? int.MaxValue : pattern.Text.Length;
    }

    /// <summary>
    /// Whether an override itself has the other spelling. If that is in the text of its star, a client could vary it: <c>/login;1.css</c>
    /// must get no bucket from <c>*.css</c>.
    /// </summary>
    private static bool NamesSpelling(KeyOverride found, string written, string normal) => KeyPattern.Of(found.Key) switch
    {
        { Kind: KeyPatternKind.Start } start => normal.EndsWith(written[start.Text.Length..], StringComparison.Ordinal),
        { Kind: KeyPatternKind.End } end => normal.StartsWith(written[..^end.Text.Length], StringComparison.Ordinal),
        _ => true,
    };

    /// <summary>Returns the key for an override of the rule or of a target that names the request's spelling, or null.</summary>
    private string? FindOverriddenKey(in BucketCall normal, string written)
    {
        var now = clock.Now;
        foreach (var index in normal.Set.ChainOf(normal.Index))
        {
            var rule = normal.Set.Rules[index];
            var own = overrides.Find(rule, written, now)?.Override;
            var shared = overrides.Find(rule, normal.Key, now)?.Override;
            if (own is null || own.Key == shared?.Key || RankOf(own) < RankOf(shared))
            {
                continue;
            }

            var key = RespellWithin(own, rule, written, normal, now);
            if (own.Limit is BlockSpec || NamesSpelling(own, key, normal.Key))
            {
                return key;
            }
        }

        return null;
    }

    /// <summary>
    /// Brings each value of a key as close to its normal spelling as its override allows. So <c>bearer T|*</c> and <c>bearer *</c> give a
    /// client one bucket.
    /// </summary>
    private string RespellWithin(KeyOverride own, Rule rule, string written, in BucketCall normal, long now)
    {
        var values = ValuesOf(normal.Rule, written);
        foreach (var (place, normalValue) in ValuesOf(normal.Rule, normal.Key).Index())
        {
            if (AuthScheme.IsIn(normal.Rule.Key[place].Attribute))
            {
                TryValue(place, AuthScheme.WithOneBlank(values[place]));
            }

            TryValue(place, normalValue);
        }

        return BucketKey.Of(values);

        void TryValue(int place, string value)
        {
            string[] respelled = [.. values];
            respelled[place] = value;
            if (overrides.Find(rule, BucketKey.Of(respelled), now)?.Override?.Key == own.Key)
            {
                values = respelled;
            }
        }
    }
}
