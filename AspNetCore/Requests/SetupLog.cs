using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Logs each mistake in a setup once. It compares the rules with the requests of an application, or of a proxy.</summary>
internal sealed partial class SetupLog
{
    private const int MostSources = 100;
    private const int MostWarnings = 1_000;
    private const int MostDoubts = 20;

    private readonly ConcurrentDictionary<string, MissingAttributes> _sources = new(StringComparer.Ordinal);
    private int _count;

    public SetupLog(ILogger<SetupLog> log)
    {
        Warn = Once(fault => LogFault(log, fault), MostWarnings);
        Inform = Once(doubt => LogDoubt(log, doubt), MostDoubts);
    }

    /// <summary>Logs a sentence, unless it has been logged before.</summary>
    public Action<string> Warn { get; }

    /// <summary>Does the same for a setup that may be intended, so that it gets no warning.</summary>
    public Action<string> Inform { get; }

    /// <summary>Checks a request that asks one rule, or all that match.</summary>
    /// <param name="rules">The rules in force.</param>
    /// <param name="request">The request.</param>
    /// <param name="headers">The headers of its client; null if they are unknown.</param>
    /// <param name="name">Tells the sources apart, such as the query of a proxy's URL.</param>
    /// <param name="describe">Describes the source. It is called once for each set of rules.</param>
    public void Check(
        RuleSet rules, in ThrottleRequest request, IHeaderDictionary? headers, string name, Func<RuleSet, AttributeSource> describe)
    {
        var joinsQueues = request.Rule is null && request.MaxWait == TimeSpan.Zero;
        Watch(rules, name, describe, joinsQueues)?.Check(request.Attributes, headers, [request.Rule]);
    }

    /// <summary>Returns the check for the requests of a source; null if there are too many sources.</summary>
    /// <param name="rules">The rules in force.</param>
    /// <param name="name">Tells the sources apart.</param>
    /// <param name="describe">Describes the source. It is called once for each set of rules.</param>
    /// <param name="joinsQueues">Whether the requests ask all matching rules, and cannot wait.</param>
    public MissingAttributes? Watch(RuleSet rules, string name, Func<RuleSet, AttributeSource> describe, bool joinsQueues)
    {
        var isKnown = _sources.TryGetValue(name, out var missing);
        if (missing?.Rules == rules)
        {
            return missing;
        }

        if (!isKnown && (Volatile.Read(ref _count) >= MostSources || Interlocked.Increment(ref _count) > MostSources))
        {
            return null;
        }

        var source = describe(rules);
        foreach (var warning in joinsQueues ? OpenQueues.WarningsOf(rules, source) : [])
        {
            Warn(warning);
        }

        return _sources[name] = new(rules, source, this);
    }

    private static Action<string> Once(Action<string> write, int most)
    {
        var told = new ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
        return sentence =>
        {
            if (told.Count < most && told.TryAdd(sentence, true))
            {
                write(sentence);
            }
        };
    }

    [LoggerMessage(1, LogLevel.Warning, "{Fault}")]
    private static partial void LogFault(ILogger log, string fault);

    [LoggerMessage(2, LogLevel.Information, "{Doubt}")]
    private static partial void LogDoubt(ILogger log, string doubt);
}
