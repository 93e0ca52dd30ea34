using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>Warns once of each rule that does not fit the requests of a proxy, or of the middleware of an application.</summary>
internal sealed partial class SetupLog
{
    private const int MostSources = 100;
    private const int MostWarnings = 1_000;

    private readonly ConcurrentDictionary<string, MissingAttributes> _sources = new(StringComparer.Ordinal);
    private readonly Action<string> _warn;
    private int _count;

    public SetupLog(ILogger<SetupLog> log)
    {
        var told = new ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
        _warn = fault =>
        {
            if (told.Count < MostWarnings && told.TryAdd(fault, true))
            {
                LogFault(log, fault);
            }
        };
    }

    /// <summary>Checks a request.</summary>
    /// <param name="rules">The rules in force.</param>
    /// <param name="request">The request.</param>
    /// <param name="headers">The headers of its client; null if they are unknown.</param>
    /// <param name="name">Tells the sources apart, such as the query of a proxy's URL.</param>
    /// <param name="describe">Returns the source, when it is first seen with these rules.</param>
    public void Check(
        RuleSet rules, in ThrottleRequest request, IHeaderDictionary? headers, string name, Func<RuleSet, AttributeSource> describe)
    {
        var isKnown = _sources.TryGetValue(name, out var missing);
        if (missing?.Rules != rules)
        {
            if (!isKnown && (Volatile.Read(ref _count) >= MostSources || Interlocked.Increment(ref _count) > MostSources))
            {
                return;
            }

            var source = describe(rules);
            _sources[name] = missing = new(rules, source);
            var joinsQueues = request.Rule is null && request.MaxWait == TimeSpan.Zero;
            foreach (var warning in joinsQueues ? OpenQueues.WarningsOf(rules, source) : [])
            {
                _warn(warning);
            }
        }

        missing.Check(request.Attributes, headers, [request.Rule], _warn);
    }

    [LoggerMessage(1, LogLevel.Warning, "{Fault}")]
    private static partial void LogFault(ILogger log, string fault);
}
