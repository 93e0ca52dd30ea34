using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Chooses the requests for a check that is too slow for all: the first ones under each set of rules, and later a few.</summary>
internal sealed class RequestSample
{
    private const int First = 1_000;
    private const int Interval = 256;

    // A lost update only changes which requests are checked.
    private RuleSet? _rules;
    private uint _count;

    public bool Includes(RuleSet? rules)
    {
        if (!ReferenceEquals(_rules, rules))
        {
            _rules = rules;
            _count = 0;
        }

        var count = unchecked(_count++);
        return count < First || count % Interval == 0;
    }
}
