using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// Logs refusals, shadow refusals and answers by <c>on-error</c>. Clients decide how many there are, so the lines are bounded.
/// </summary>
/// <remarks>
/// Each rule and outcome has its first line at once. Later ones are counted, and get one line at the end of each interval.
/// </remarks>
internal sealed partial class DecisionLog(ILogger<DecisionLog> log, TimeProvider? time = null) : IDisposable
{
    private const int MostTallies = 100;
    private const int MostKeysInInterval = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly Dictionary<(string Rule, Outcome Outcome), Tally> _tallies = [];
    private readonly Lock _gate = new();
    private ITimer? _timer;
    private int _keys;
    private bool _isDisposed;

    private enum Outcome
    {
        Refused,
        ShadowRefused,
        FailedOpen,
        FailedClosed,
        CountedLocally,
    }

    public void Note(Decision decision)
    {
        if (decision.IsOfOneEnforcedRule && decision is { IsAllowed: true, Error: null, IsLocal: false })
        {
            return;
        }

        var answers = decision.Rules;
        if (answers.Count == 0 && !decision.IsAllowed)
        {
            Note("(unmatched)", Outcome.Refused, default);
        }

        for (var i = 0; i < answers.Count; i++)
        {
            if (OutcomeOf(answers[i], decision) is { } outcome)
            {
                Note(answers[i].Rule.Id, outcome, answers[i]);
            }

            if (answers[i].IsLocal)
            {
                Note(answers[i].Rule.Id, Outcome.CountedLocally, answers[i]);
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            Flush();
        }
    }

    private static Outcome? OutcomeOf(in RuleDecision answer, Decision decision)
    {
        if (answer.Error is not null)
        {
            return answer.IsAllowed || answer.Rule.Mode == RuleMode.Shadow ? Outcome.FailedOpen : Outcome.FailedClosed;
        }

        if (answer.IsAllowed)
        {
            return null;
        }

        return answer.Rule.Mode == RuleMode.Shadow ? Outcome.ShadowRefused : decision.IsAllowed ? null : Outcome.Refused;
    }

    [LoggerMessage(1, LogLevel.Information, "Rule '{RuleId}' refused {Count} request(s)")]
    private static partial void LogRefused(ILogger log, string ruleId, long count);

    [LoggerMessage(2, LogLevel.Information, "Rule '{RuleId}' would have refused {Count} request(s), but is in shadow mode")]
    private static partial void LogShadowRefused(ILogger log, string ruleId, long count);

    [LoggerMessage(3, LogLevel.Warning, "Rule '{RuleId}' could not be asked, and on-error allowed {Count} request(s): {Failure}")]
    private static partial void LogFailedOpen(ILogger log, string ruleId, long count, string? failure);

    [LoggerMessage(4, LogLevel.Warning, "Rule '{RuleId}' could not be asked, and on-error refused {Count} request(s): {Failure}")]
    private static partial void LogFailedClosed(ILogger log, string ruleId, long count, string? failure);

    [LoggerMessage(5, LogLevel.Debug, "Rule '{RuleId}', key '{Key}': {Outcome}")]
    private static partial void LogKey(ILogger log, string ruleId, string key, Outcome outcome);

    [LoggerMessage(6, LogLevel.Warning, "Rule '{RuleId}' could not be asked, and on-error counted {Count} request(s) locally")]
    private static partial void LogCountedLocally(ILogger log, string ruleId, long count);

    private void Note(string rule, Outcome outcome, in RuleDecision answer)
    {
        if (!log.IsEnabled(outcome is Outcome.Refused or Outcome.ShadowRefused ? LogLevel.Information : LogLevel.Warning))
        {
            return;
        }

        bool showsKey;
        lock (_gate)
        {
            var hasRoom = _tallies.Count < MostTallies || _tallies.ContainsKey((rule, outcome));
            Count((hasRoom ? rule : "(others)", outcome), answer);
            showsKey = answer.Key is not null && _keys < MostKeysInInterval;
            _keys += showsKey ? 1 : 0;
        }

        if (showsKey && log.IsEnabled(LogLevel.Debug))
        {
            var key = ShownText.Of(answer.Key);
            LogKey(log, rule, key, outcome);
        }
    }

    private void Count((string Rule, Outcome Outcome) name, in RuleDecision answer)
    {
        if (_tallies.TryGetValue(name, out var tally))
        {
            tally.Count++;
            tally.Last = answer;
            return;
        }

        _tallies[name] = new();
        Write(name, 1, answer);
        if (_timer is null && !_isDisposed)
        {
            // The timer must not keep the request's context alive.
            using var flow = ExecutionContext.IsFlowSuppressed() ? (AsyncFlowControl?)null : ExecutionContext.SuppressFlow();
            _timer = (time ?? TimeProvider.System).CreateTimer(_ => Flush(), null, Interval, Interval);
        }
    }

    private void Flush()
    {
        lock (_gate)
        {
            foreach (var (name, tally) in _tallies)
            {
                if (tally.Count > 0)
                {
                    Write(name, tally.Count, tally.Last);
                    tally.Count = 0;
                }
                else
                {
                    _tallies.Remove(name);
                }
            }

            _keys = 0;
            if (_tallies.Count == 0 || _isDisposed)
            {
                _timer?.Dispose();
                _timer = null;
            }
        }
    }

    private void Write((string Rule, Outcome Outcome) name, long count, in RuleDecision last)
    {
        var failure = last.Error?.ToString();
        switch (name.Outcome)
        {
            case Outcome.Refused:
                LogRefused(log, name.Rule, count);
                break;
            case Outcome.ShadowRefused:
                LogShadowRefused(log, name.Rule, count);
                break;
            case Outcome.CountedLocally:
                LogCountedLocally(log, name.Rule, count);
                break;
            case Outcome.FailedOpen:
                LogFailedOpen(log, name.Rule, count, failure);
                break;
            default:
                LogFailedClosed(log, name.Rule, count, failure);
                break;
        }
    }

    private sealed class Tally
    {
        public long Count { get; set; }

        public RuleDecision Last { get; set; }
    }
}
