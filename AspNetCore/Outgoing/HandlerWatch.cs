using Microsoft.Extensions.Logging;
using Throttle.Core;

namespace Throttle.AspNetCore.Outgoing;

/// <summary>Warns once for each client of calls that pass no limit. A client's handlers are only built for its first call, so the start cannot tell.</summary>
internal sealed partial class HandlerWatch(string client)
{
    private int _hasSeenChain;
    private int _hasSeenNoRule;

    /// <summary>Looks at a call that may be sent.</summary>
    /// <param name="log">The log.</param>
    /// <param name="handler">The handler of the call.</param>
    /// <param name="asked">The request for its permits.</param>
    /// <param name="decision">The answer.</param>
    public void Check(ILogger log, DelegatingHandler handler, in ThrottleRequest asked, Decision decision)
    {
        if (IsFirst(ref _hasSeenChain) && RetriesBehind(handler))
        {
            LogRetries(log, client);
        }

        if (asked.Rule is null && decision.Rules.Count == 0 && IsFirst(ref _hasSeenNoRule))
        {
            LogNoRule(log, client, string.Join(", ", asked.Attributes.Select(attribute => attribute.Name)));
        }
    }

    private static bool IsFirst(ref int hasSeen) => Volatile.Read(ref hasSeen) == 0 && Interlocked.Exchange(ref hasSeen, 1) == 0;

    /// <summary>Knows the handlers of Microsoft.Extensions.Http.Resilience and of Microsoft.Extensions.Http.Polly.</summary>
    private static bool RetriesBehind(DelegatingHandler handler) => handler.InnerHandler is DelegatingHandler inner
        && (inner.GetType().Name is "ResilienceHandler" or "PolicyHttpMessageHandler" || RetriesBehind(inner));

    [LoggerMessage(1, LogLevel.Warning, "Retries of the HttpClient '{Client}' pass no limit; call AddThrottle after adding the resilience handler")]
    private static partial void LogRetries(ILogger log, string client);

    [LoggerMessage(
        2, LogLevel.Warning, "A call of the HttpClient '{Client}' matched no rule; add one for its attributes ({Attributes}), or name one in options.Ask")]
    private static partial void LogNoRule(ILogger log, string client, string attributes);
}
