using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// Knows which of the rules that endpoints name are missing, and what they last were. It tells the log and the health. Safe for concurrent use.
/// </summary>
/// <remarks>A remote throttle has no rules to follow, so it is asked for each name, and its decisions show the rules.</remarks>
internal sealed partial class MissingRules(
    IServiceProvider services, IOptions<ThrottleMiddlewareOptions> options, ILogger<EndpointRules> log) : IHealthWarning
{
    /// <summary>The name under which <see cref="ThrottleMiddlewareOptions.CountedStatuses"/> counts as an endpoint.</summary>
    public const string OfStatuses = "options.CountedStatuses";

    // An application can map endpoints for any number of rules while it runs.
    private const int MostKnown = 10_000;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, Rule> _last = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _missing = new(StringComparer.Ordinal);
    private readonly HashSet<string> _watched = new(StringComparer.Ordinal);
    private ILookup<string, string> _named = Array.Empty<string>().ToLookup(name => name, StringComparer.Ordinal);
    private volatile Rule[] _removed = [];
    private volatile RuleSet? _current;
    private volatile bool _hasSource;

    /// <summary>The last versions of the removed rules, to be asked by name. It is another list after each change.</summary>
    public IReadOnlyList<Rule> Removed => _removed;

    public string? Fault => Describe(IsNeverSeen, "Endpoints name rules that this process has never seen");

    public string? Warning => Describe(id => !IsNeverSeen(id), "Endpoints name rules that are missing, so on-error answers");

    public static string FaultOf(string endpoint, UnknownRuleException unknown) =>
        (endpoint == OfStatuses ? endpoint : $"Endpoint '{endpoint}'")
        + $": {unknown.Message}{Nearest.Hint(unknown.RuleId, unknown.Rules.Rules.Select(rule => rule.Id))}";

    /// <summary>Begins to follow the rules. Call it once.</summary>
    /// <param name="named">The endpoints that name each rule; none if they are not to be checked.</param>
    public void Follow(ILookup<string, string> named)
    {
        _named = named;
        if (RulesInForce.SourceOf(services) is not { } rules)
        {
            foreach (var endpoints in named)
            {
                Watch(endpoints.Key);
            }

            return;
        }

        _hasSource = true;
        rules.Changed += Take;
        lock (_gate)
        {
            // A cluster's rules may not be known yet. They are announced when they have come.
            if (_current is null && RulesInForce.Of(services) is { } first)
            {
                Take(first);
            }
        }
    }

    /// <summary>Returns the last version of a rule; null if this process has never seen it.</summary>
    public Rule? FindLast(string id) => _last.GetValueOrDefault(id);

    /// <summary>Returns the id under which a renamed rule continues; null if it was removed.</summary>
    public string? FindNewId(Rule last)
    {
        // Under the new id, a rule would count all statuses.
        if (_current is not { } set || options.Value.CountedStatuses.ContainsKey(last.Id))
        {
            return null;
        }

        var index = set.IndexOfBuckets(last.BucketsId);
        return index >= 0 && set.Rules[index].Id != last.Id ? set.Rules[index].Id : null;
    }

    /// <summary>Learns the <c>on-error</c> of a remote rule that could not be asked without a request's attributes.</summary>
    public void Learn(Decision decision)
    {
        if (_hasSource || decision.Error is not null)
        {
            return;
        }

        foreach (var rule in decision.Rules.Select(answer => answer.Rule))
        {
            var last = FindLast(rule.Id);
            if (rule.Override is null && (last is null || last.OnError != rule.OnError))
            {
                Remember(rule);
            }
        }
    }

    /// <summary>Notes that the throttle lacks a rule.</summary>
    public void Note(UnknownRuleException unknown)
    {
        var id = unknown.RuleId;
        lock (_gate)
        {
            var last = FindLast(id);
            if (last is not null)
            {
                ListAsRemoved(last with { Buckets = null, Overflow = null, InsteadOf = [], Deliver = null });
            }

            // The rule may have come since the request was answered.
            if (_current?.IndexOf(id) >= 0 || !_missing.Add(id))
            {
                return;
            }

            var effect = last is null ? "Its requests are not counted" : "Its last on-error answers";
            foreach (var endpoint in _named[id].DefaultIfEmpty("that was just called"))
            {
                LogMissing(log, FaultOf(endpoint, unknown), endpoint == OfStatuses ? "These statuses have no effect" : effect);
            }
        }

        if (!_hasSource)
        {
            Watch(id);
        }
    }

    /// <summary>A rule stays in the list when it returns, because a request may be on its way there.</summary>
    private void ListAsRemoved(Rule rule)
    {
        if (!_removed.Contains(rule))
        {
            _removed = [.. _removed.Where(other => other.Id != rule.Id), rule];
        }
    }

    private bool IsNeverSeen(string id) => !_last.ContainsKey(id) && _named.Contains(id);

    private string? Describe(Func<string, bool> isIncluded, string sentence)
    {
        lock (_gate)
        {
            var ids = _missing.Where(id => isIncluded(id) && !_named[id].SequenceEqual([OfStatuses])).ToList();
            return ids.Count == 0 ? null : $"{sentence}: {string.Join(", ", ids.Select(id => ShownText.Of(id)))}.";
        }
    }

    private void Take(RuleSet set)
    {
        lock (_gate)
        {
            _current = set;
            foreach (var rule in set.Rules)
            {
                Remember(rule);
            }

            foreach (var endpoints in _named.Where(endpoints => set.IndexOf(endpoints.Key) < 0))
            {
                Note(new(endpoints.Key, set));
            }
        }
    }

    private void Remember(Rule rule)
    {
        lock (_gate)
        {
            if (_last.ContainsKey(rule.Id) || _named.Contains(rule.Id) || _last.Count < MostKnown)
            {
                _last[rule.Id] = rule;
            }

            _missing.Remove(rule.Id);
        }
    }

    private void Watch(string id)
    {
        var throttle = services.GetRequiredService<IThrottle>();
        if (throttle.AnswersAtOnce || services.GetService<IHostApplicationLifetime>() is not { } lifetime)
        {
            return;
        }

        lock (_gate)
        {
            if (!_watched.Add(id))
            {
                return;
            }
        }

        // The watch outlives a request that starts it.
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(() => WatchAsync(throttle, id, lifetime.ApplicationStopping), CancellationToken.None);
        }
    }

    private async Task WatchAsync(IThrottle throttle, string id, CancellationToken stopping)
    {
        var remote = Decorators.Find<IRemoteThrottle>(throttle);
        try
        {
            while (true)
            {
                var changed = remote?.NextRuleChange ?? new TaskCompletionSource().Task;
                var isThere = await LookAsync(throttle, id, stopping).ConfigureAwait(false);
                await changed.WaitAsync(isThere ? Timeout.InfiniteTimeSpan : RetryInterval, TimeProvider.System, stopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                stopping.ThrowIfCancellationRequested();
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The application has stopped.
        }
    }

    /// <returns>Whether the throttle has answered, and has the rule.</returns>
    private async Task<bool> LookAsync(IThrottle throttle, string id, CancellationToken stopping)
    {
        try
        {
            var seen = await throttle.PeekAsync(new ThrottleRequest { Rule = id, Cost = 0 }, stopping).ConfigureAwait(false);
            if (seen.Error is null && !seen.IsLocal)
            {
                // A rule that is off gives no answer.
                Remember(seen.Rules.Select(answer => answer.Rule).FirstOrDefault(rule => rule.Id == id) ?? LimitBy.Unlimited(id));
                return true;
            }
        }
        catch (UnknownRuleException unknown)
        {
            Note(unknown);
        }
        catch (ArgumentException)
        {
            // The rule exists, and needs an attribute that only requests have.
            Remember(FindLast(id) ?? LimitBy.Unlimited(id));
            return true;
        }

        return false;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Fault} {Effect} until the rule is there.")]
    private static partial void LogMissing(ILogger logger, string fault, string effect);
}
