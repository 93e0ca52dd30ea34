using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Throttle.Server.Envoy;

/// <summary>Warns once about each use of Envoy's protocols in which a limit does less than its author may expect.</summary>
internal sealed partial class EnvoyWarnings(ILogger<EnvoyWarnings> log)
{
    private readonly ConcurrentDictionary<string, bool> _leasing = new(StringComparer.Ordinal);
    private bool _hasWarnedOfHits;

    public void NoteLeases(MatchedRules matched)
    {
        if (matched.LeasingRule is { } rule && _leasing.TryAdd(rule, true))
        {
            LogLeases(log, rule);
        }
    }

    public void NoteUncounted(uint hits)
    {
        if (!Interlocked.Exchange(ref _hasWarnedOfHits, true))
        {
            LogUncounted(log, hits);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The concurrency rule '{Rule}' does not count Envoy's requests, because Envoy does not report their end; use Envoy's circuit breakers")]
    private static partial void LogLeases(ILogger log, string rule);

    [LoggerMessage(2, LogLevel.Warning, "A request of Envoy with {Hits} hits was refused and not counted. If it reports usage after the response, put hits_addend on the descriptor, or use --envoy-count-refused")]
    private static partial void LogUncounted(ILogger log, uint hits);
}
