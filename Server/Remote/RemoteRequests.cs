using System.Globalization;
using System.Text;
using Google.Protobuf.Collections;
using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Remote.Messages;
using Throttle.Server.Http;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <summary>Reads the requests of Throttle's gRPC service. They have the same limits as those of the HTTP API.</summary>
internal sealed class RemoteRequests(IRules rules, SetupLog setup, MiddlewareAttributes middleware)
{
    private const int MaxMoreRules = 32;

    /// <summary>Reads a request for permits, and checks that its caller may use the rules that match.</summary>
    /// <param name="context">The call.</param>
    /// <param name="request">The request.</param>
    /// <param name="path">The path of the request: empty, or one of several such as <c>requests[3].</c></param>
    /// <exception cref="ApiProblemException">The request is invalid, or the caller may not use a rule that matches.</exception>
    public ThrottleRequest Read(HttpContext context, Wire.AcquireRequest request, string path = "")
    {
        var wait = MessageTime.Read(request.Wait);
        if (wait > ApiLimits.MaxWait)
        {
            throw Invalid($"{path}wait", Durations.Format(wait.Ticks), $"0 to {Durations.Format(ApiLimits.MaxWait.Ticks)}");
        }

        var attributes = RemoteSpellings.Read(request, AttributesOf(request.Attributes, path), path);
        var asked = new ThrottleRequest(attributes, request.HasCost ? request.Cost : 1, wait)
        {
            Rule = request.HasRule ? request.Rule : null,
            Key = request.HasKey ? request.Key : null,
            Id = request.HasId || request.Hold ? IdOf(context, request) : null,
            Extras = request.Trial || request.WithoutOverflow ? new([], request.Trial, request.WithoutOverflow) : null,
        };
        if (request.MissedAt is { } missedAt)
        {
            asked = asked.AfterMissing(MessageTime.Read(missedAt).UtcTicks);
        }

        asked = request.KeepId is null ? asked : asked.KeepingId(MessageTime.Read(request.KeepId).Ticks);
        if (asked.Key is { } key)
        {
            KeyLength.Check(key, $"{path}key");
        }

        KeyLength.Check(rules.Current, asked.Attributes, path);
        context.CheckRules(rules.Current, asked);
        if (attributes.Ignores != IgnoredSpelling.None)
        {
            setup.Check(rules.Current, asked, headers: null, nameof(MiddlewareAttributes), middleware.Describe);
        }

        return request.MoreRules.Count == 0 ? asked : WithMoreRules(context, asked, request.MoreRules, path);
    }

    /// <summary>Reads several requests.</summary>
    public ThrottleRequest[] Read(HttpContext context, RepeatedField<Wire.AcquireRequest> requests)
    {
        if (requests.Count == 1)
        {
            return [Read(context, requests[0])];
        }

        if (requests.Count > ApiLimits.MaxBatch)
        {
            throw Invalid("requests", $"{requests.Count} requests", $"0 to {ApiLimits.MaxBatch}");
        }

        AcquireEndpoint.CheckWork(requests.Count, rules.Current.CommonRules);
        return [.. requests.Select((request, i) => Read(context, request, string.Create(CultureInfo.InvariantCulture, $"requests[{i}].")))];
    }

    /// <summary>Reads the answer that granted permits. Only the grants count.</summary>
    public Decision Read(HttpContext context, Wire.Granted granted)
    {
        var answers = new List<RuleDecision>();
        foreach (var one in granted.Rules)
        {
            if (one.Grant is not { Permits: >= 0 and <= Limits.MaxPermits, ValidAt: >= 0 and <= Ticks.MaxInstant }
                || one.Grant.LocalPermits is < 0 or > Limits.MaxPermits)
            {
                throw Invalid("granted", "not an answer", "the rules of an answer to a request with_grants");
            }

            KeyLength.Check(one.Key, "key");

            // The terms come from the caller, and they name the buckets. So the token must cover the rule that has those buckets now.
            var (set, terms) = (rules.Current, TermsOf(one));
            context.CheckRules(set, new ThrottleRequest([]) { Rule = set.RuleIdOf(terms.BucketsId) });

            // This time tells the bucket whether the permits came from its balance or from its quota. A client may have left the field out.
            var resetAfter = one.ResetAfter is null && terms.Limit is not CreditsSpec ? 0 : Math.Max(0, MessageTime.ReadEnd(one.ResetAfter));
            var limiter = LimiterDecision.Allowed(0, 0, 0, resetAfter, RuleMessages.Read(one.Grant)) with { IsLocal = one.Local };
            answers.Add(new(terms, one.Key, limiter) { PaidBy = one.PaidBy.Length > 0 ? one.PaidBy : null });
        }

        return Decision.Of(default, answers, -1, isAllowed: true, TimeSpan.Zero, InstantOf(granted.At) ?? throw Missing("granted.at"));
    }

    /// <summary>Reads attributes. Long values are shortened in the keys of buckets.</summary>
    public static Attributes AttributesOf(MapField<string, string> map, string path = "")
    {
        if (map.Count > ApiLimits.MaxAttributes)
        {
            throw Invalid($"{path}attributes", $"{map.Count} attributes", $"0 to {ApiLimits.MaxAttributes}");
        }

        var attributes = new (string, string)[map.Count];
        var count = 0;
        foreach (var (name, value) in map)
        {
            if (name.Length is 0 or > ApiLimits.MaxNameLength)
            {
                throw Invalid($"A name in {path}attributes", $"{name.Length} characters long", $"1 to {ApiLimits.MaxNameLength}");
            }

            if (value.Length > ApiLimits.MaxValueBytes / 3 && Encoding.UTF8.GetByteCount(value) is > ApiLimits.MaxValueBytes and var bytes)
            {
                throw Invalid($"{path}attributes.{name}", $"{bytes} bytes long", $"0 to {ApiLimits.MaxValueBytes}");
            }

            attributes[count++] = (name, value);
        }

        return AttributesBuilder.Create(attributes).BoundInKeys();
    }

    /// <summary>Reads an instant; null if it is unset.</summary>
    public static DateTimeOffset? InstantOf(Timestamp? at) => at is null ? null : MessageTime.Read(at);

    /// <summary>The problem of a field that has no value.</summary>
    public static ApiProblemException Missing(string field) => Invalid(field, "missing", "the value that the answer had");

    private static ApiProblemException Invalid(string field, string value, string allowed) => new(ApiProblem.InvalidField(field, value, allowed));

    private static Rule TermsOf(Wire.RuleDecision answer)
    {
        try
        {
            return RuleTerms.Parse(answer.Rule, answer.Grant.Terms);
        }
        catch (FormatException e)
        {
            throw new ApiProblemException(new ApiProblem(400, "invalid-field", e.Message) { Field = "granted" });
        }
    }

    /// <summary>Whether the caller is the .NET client of version 0.1.0, which ignores the hold in the answer. It asks only over the stream, with grants.</summary>
    private static bool ComputesHolds(HttpRequest http, Wire.AcquireRequest request) => request is { WithGrants: true, Hold: false }
        && !http.Headers.ContainsKey(ClientHeaders.ReadsHolds)
        && http.Headers.UserAgent.ToString().StartsWith("grpc-dotnet", StringComparison.Ordinal)
        && http.Path.Value!.EndsWith("/AcquireEach", StringComparison.Ordinal);

    private static RequestId IdOf(HttpContext context, Wire.AcquireRequest request) => new(request.HasId ? request.Id : $"{Guid.NewGuid()}")
    {
        IsHold = request.Hold,
        HasDerivedHold = ComputesHolds(context.Request, request),
        Lifetime = request.IdLifetime is null ? RequestId.DefaultLifetime : MessageTime.Read(request.IdLifetime),
        OnExpiry = request.ReturnAtEnd ? OnExpiry.Return : OnExpiry.Keep,
    };

    private ThrottleRequest WithMoreRules(HttpContext context, in ThrottleRequest asked, RepeatedField<string> names, string path)
    {
        if (names.Count > MaxMoreRules)
        {
            throw Invalid($"{path}more_rules", $"{names.Count} rules", $"0 to {MaxMoreRules}");
        }

        var whole = asked.WithRules(names);
        foreach (var part in whole.Others)
        {
            context.CheckRules(rules.Current, part.Of(whole));
        }

        return whole;
    }
}
