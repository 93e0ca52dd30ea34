using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Usage;

/// <summary>Warns once for each rule when a direct call meets a setting that only an engine applies. Safe for concurrent use.</summary>
internal sealed partial class IgnoredSettings(ILogger<IgnoredSettings> log)
{
    private readonly ConcurrentDictionary<string, bool> _warned = new(StringComparer.Ordinal);

    public void Check(Rule rule, in DirectRequest request, BucketStatus status)
    {
        if (Find(rule, request, status) is { } setting && !_warned.ContainsKey(rule.Id) && _warned.TryAdd(rule.Id, true))
        {
            LogIgnored(log, rule.Id, setting);
        }
    }

    /// <returns>The first setting that the call has ignored; null if there is none.</returns>
    private static string? Find(Rule rule, in DirectRequest request, BucketStatus status) => rule switch
    {
        { Mode: RuleMode.Off } => "'mode: off'",
        { Mode: RuleMode.Shadow } => "'mode: shadow'",
        { Percent: < 100 } => "'percent'",
        { Cost.Permits: not 1 } or { Cost.Terms.Count: > 0 } => "'cost'",
        { Overflow: not null } => "'overflow'",
        { Limit: FixedWindowSpec { BillingDayBy: not null } } when !CallerText.HasCycle(request.Plan) => "the billing day",
        { Plans: not null } when request.Plan is null => "the default limit for callers without a plan",
        { OnError: OnError.Allow } when status == BucketStatus.Failed => "'on-error: allow'",
        { OnError: OnError.Local } when status == BucketStatus.Failed => "'on-error: local'",
        _ when rule.NormalizeKey(request.Key) != request.Key => "the conversion of the key",
        _ => null,
    };

    [LoggerMessage(
        1,
        LogLevel.Warning,
        "Rule '{RuleId}': a direct grain call, such as AcquireAsync, has ignored {Setting}; "
            + "call GetTokenBucket(rule, key).DecideAsync(), which applies the whole rule")]
    private static partial void LogIgnored(ILogger log, string ruleId, string setting);
}
