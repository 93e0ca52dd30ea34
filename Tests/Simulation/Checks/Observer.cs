using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation.Checks;

/// <summary>Knows every request and its answer, and compares them with what Throttle promises.</summary>
internal sealed class Observer(Rule[] rules, Cluster cluster)
{
    // A call ends after two seconds, and a bucket that cannot be reached is asked again for as long. The rest is for processes that stand still.
    private const long LongestAnswer = 30 * TimeSpan.TicksPerSecond;
    private readonly Dictionary<(string Rule, string Key), List<Admission>> _admissions = [];
    private readonly List<(Ask Ask, Node Node, long SentAt)> _open = [];
    private readonly List<string> _violations = [];

    /// <summary>Waits for the answer to a request.</summary>
    public async Task WatchAsync(Ask ask, Node node, Task<Reply> asking)
    {
        var entry = (ask, node, SentAt: cluster.Timeline.Now);
        _open.Add(entry);
        Reply reply;
        try
        {
            reply = await asking;
        }
        catch (Exception e)
        {
            _open.Remove(entry);
            _violations.Add($"{ask} at {Run.Seconds(ask.At)}, and gets an exception: {e}");
            return;
        }

        _open.Remove(entry);
        cluster.Timeline.Note($"{node}: the answer for '{ask.Key}' of '{ask.Rule}' is: {reply}");
        if (ask.MustSucceed && !reply.IsGranted)
        {
            _violations.Add($"After everything has recovered, {ask}, and the answer is: {reply}");
        }

        if (node.IsAlive && reply.IsGranted)
        {
            var place = (ask.Rule, ask.Key);
            (_admissions.TryGetValue(place, out var list) ? list : _admissions[place] = [])
                .Add(new(entry.SentAt, cluster.Timeline.Now, ask.Permits) { MayHaveWaited = ask.MaxWait > 0 });
        }
    }

    /// <summary>Returns the broken promises.</summary>
    public IEnumerable<string> Judge()
    {
        foreach (var (ask, node, sentAt) in _open.Where(open => open.Node.IsAlive && cluster.Timeline.Now - open.SentAt > LongestAnswer))
        {
            _violations.Add($"{ask} at {Run.Seconds(sentAt)}, and never gets an answer");
        }

        foreach (var ((rule, key), admissions) in _admissions)
        {
            if (new Bound(rules.First(each => each.Id == rule), cluster).Check(key, admissions) is { } excess)
            {
                _violations.Add($"'{rule}' admits too much for '{key}': {excess}");
            }
        }

        return _violations;
    }
}
