using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>Knows which limits each rule has had, and when. Silos hear of a change at different times.</summary>
internal sealed class LimitHistory(Timeline timeline)
{
    private readonly List<(Silo Silo, List<(long From, RuleSet Rules)> Sets)> _silos = [];
    private readonly List<(string Rule, LimiterSpec Limit)> _inCalls = [];

    /// <summary>Notes that a silo applies these rules from now on.</summary>
    public void Add(Silo silo, RuleSet rules)
    {
        if (_silos.Count == 0 || _silos.Find(known => known.Silo == silo) is not { Sets: { } sets })
        {
            _silos.Add((silo, sets = []));
        }

        sets.Add((timeline.Now, rules));
    }

    /// <summary>Notes a limit that comes with calls, at any time.</summary>
    public void Add(string name, LimiterSpec limit) => _inCalls.Add((name, limit));

    /// <summary>Whether the limits of a name come from the rules, so that they follow one another.</summary>
    public bool IsFromRules(string rule) => !_inCalls.Exists(call => call.Rule == rule);

    /// <summary>Returns the limits of a rule, each with the time in which it applied on some silo.</summary>
    public IEnumerable<AppliedLimit> Of(string rule)
    {
        foreach (var (silo, sets) in _silos)
        {
            for (var i = 0; i < sets.Count; i++)
            {
                if (sets[i].Rules.Rules.FirstOrDefault(each => each.Id == rule) is { } found)
                {
                    var to = i + 1 < sets.Count ? sets[i + 1].From : silo.EndedAt ?? long.MaxValue;
                    yield return new(found.Limit, sets[i].Rules.Version, sets[i].From, to)
                    {
                        Silo = silo,
                        Deliver = found.Deliver ?? Delivery.Default,
                    };
                }
            }
        }

        foreach (var (_, limit) in _inCalls.Where(call => call.Rule == rule))
        {
            yield return new(limit, 0, 0, long.MaxValue);
        }
    }
}
