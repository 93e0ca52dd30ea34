using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Core.Usage;

namespace Throttle.Server.Http;

/// <summary><c>/v1/live</c>, <c>/v1/series</c>, <c>/v1/top</c> and <c>/v1/tail</c>: show recent decisions.</summary>
internal sealed class ActivityEndpoint(IRecentDecisions recent, IRules rules, ThrottleApiOptions options, IHostApplicationLifetime lifetime)
{
    private const int DefaultKeys = 20;

    // A key that is on top of all nodes together may be further down on each of them.
    private const int KeysOfNode = 1_000;

    // The clocks of the nodes differ a little, and all of them must have ended the second.
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(100);

    /// <summary>Adds the endpoints to the server's routes.</summary>
    public static void Map(RouteGroupBuilder routes)
    {
        var endpoint = ActivatorUtilities.CreateInstance<ActivityEndpoint>(((IEndpointRouteBuilder)routes).ServiceProvider);
        routes.Needs(TokenPolicies.Read).Fails(400);
        routes.MapGet("/v1/live", endpoint.Live).AsApi("showLive");
        routes.MapGet("/v1/tail", endpoint.Tail).AsApi("showTail");
        routes.MapMethods("/v1/series", ApiRoutes.Reading, endpoint.ShowSeriesAsync).AsApi("showSeries");
        routes.MapMethods("/v1/top", ApiRoutes.Reading, endpoint.ShowTopAsync).AsApi("showTop");
    }

    /// <summary>Sends the decisions of each second as an event</summary>
    /// <remarks>The first event has the second before the request. The stream ends when the client or the server closes it.</remarks>
    /// <param name="rule">Shows only this rule.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    public ServerSentEventsResult<Bodies.LiveFrame> Live(string? rule, CancellationToken cancellationToken) =>
        TypedResults.ServerSentEvents(FramesAsync(rule, cancellationToken));

    /// <summary>Shows the decisions over time, by rule</summary>
    /// <remarks>A node keeps this in memory, and starts empty.</remarks>
    /// <param name="rule">Shows only this rule.</param>
    /// <param name="span">The length of the time until now: a duration such as 5m, 1s to 24h; 10m by default. Up to 10m there is one number for
    /// each full second, otherwise for each minute.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.Series>> ShowSeriesAsync(string? rule, string? span, CancellationToken cancellationToken)
    {
        if (!Durations.TryParse(span ?? "10m", out var ticks, out _, Ticks.PerSecond, SeriesQuery.MostMinutes.Ticks))
        {
            throw new ApiProblemException(ApiProblem.InvalidField("span", $"'{span}'", "a duration such as 5m, 1s to 24h"));
        }

        var query = SeriesQuery.Before(rule, Ticks.ToTimeSpan(ticks), recent.Now);
        var nodes = await recent.GetSeriesAsync(query, cancellationToken).ConfigureAwait(false);
        var report = SeriesReport.Sum(nodes.Reports);
        return TypedResults.Ok(new Bodies.Series(
            query.SlotSeconds,
            Seconds.Of(query.From),
            Bodies.AskedNodes.Of(nodes),
            report.Rules.Select(series => new Bodies.RuleSlots(series.Rule, series.Allowed, series.Refused, series.ShadowRefused, series.Errors)),
            Bodies.Latency.Of(report),
            Bodies.RequestCounts.Of(query, report)));
    }

    /// <summary>Shows the keys with the most decisions in the last minutes</summary>
    /// <remarks>
    /// The counts start 5 to 10 minutes ago. Memory for them is bounded, so a count can be too high by its error. If a node makes more than
    /// 2,000 decisions in a second for a rule, it looks at a sample; the true numbers are then in the stated range for 999 of 1,000 keys.
    /// </remarks>
    /// <param name="rule">Shows only this rule.</param>
    /// <param name="outcome">The decisions to count: refused, allowed, shadowRefused or error; refused by default.</param>
    /// <param name="count">The most keys to show, 1 to 1000; 20 by default.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.Top>> ShowTopAsync(string? rule, string? outcome, string? count, CancellationToken cancellationToken)
    {
        var most = (int)(QueryNames.Number("count", count, 1, KeysOfNode) ?? DefaultKeys);
        var nodes = await recent.GetTopAsync(rule, Outcomes.Read(outcome), KeysOfNode, cancellationToken).ConfigureAwait(false);
        return TypedResults.Ok(new Bodies.Top(
            Seconds.Of(nodes.Reports.Select(report => report.Since).DefaultIfEmpty(Ticks.ToInstant(recent.Now)).Min()),
            Bodies.AskedNodes.Of(nodes),
            TopReport.Merge(nodes.Reports, most).Select(key => new Bodies.KeyCount(key.Rule, key.Key, key.Count, key.Error))));
    }

    /// <summary>Sends refusals as they happen, as events</summary>
    /// <remarks>
    /// Each second the stream sends up to 100 refusals of each node as events refusal. If there were more, an event dropped has their number.
    /// Refusals by shadow rules and errors are among them.
    /// </remarks>
    /// <param name="rule">Only refusals of this rule.</param>
    /// <param name="key">Only refusals of this key.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    public ServerSentEventsResult<Bodies.TailEvent> Tail(string? rule, string? key, CancellationToken cancellationToken) =>
        TypedResults.ServerSentEvents(RefusalsAsync(rule, key, cancellationToken));

    private async IAsyncEnumerable<SseItem<Bodies.LiveFrame>> FramesAsync(string? rule, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var second in SecondsAsync(cancellationToken).ConfigureAwait(false))
        {
            var query = new SeriesQuery(rule, 1, second, 1);
            yield return new(FrameOf(query, await recent.GetSeriesAsync(query, cancellationToken).ConfigureAwait(false)), "frame");
        }
    }

    private async IAsyncEnumerable<SseItem<Bodies.TailEvent>> RefusalsAsync(
        string? rule, string? key, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var second in SecondsAsync(cancellationToken).ConfigureAwait(false))
        {
            var name = rule is null || key is null ? key : rules.Current.ConcealKey(rule, key);
            var nodes = await recent.GetRefusalsAsync(rule, name, second, cancellationToken).ConfigureAwait(false);
            foreach (var refusal in nodes.Reports.SelectMany(report => report.Refusals).OrderBy(refusal => refusal.At))
            {
                yield return new(
                    new(
                        Ticks.ToUnixSeconds(refusal.At),
                        refusal.Rule,
                        refusal.Key,
                        refusal.Permits,
                        Outcomes.NameOf(refusal.Outcome),
                        Ticks.ToSeconds(refusal.RetryAfterTicks)),
                    "refusal");
            }

            if (nodes.Reports.Sum(report => report.Dropped) is > 0 and var dropped)
            {
                yield return new(new(Ticks.ToUnixSeconds(second * Ticks.PerSecond), Count: dropped), "dropped");
            }
        }
    }

    /// <summary>Returns the number of each second that has ended, beginning with the last one, until the server stops.</summary>
    private async IAsyncEnumerable<long> SecondsAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lifetime.ApplicationStopping);
        while (!ending.IsCancellationRequested)
        {
            yield return (recent.Now / Ticks.PerSecond) - 1;
            var next = Ticks.ToTimeSpan(Ticks.PerSecond - (recent.Now % Ticks.PerSecond)) + Slack;
            await Task.Delay(next, options.Clock, ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static Bodies.LiveFrame FrameOf(SeriesQuery query, NodeReports<SeriesReport> nodes)
    {
        var report = SeriesReport.Sum(nodes.Reports);
        return new(
            Seconds.Of(query.From),
            Bodies.AskedNodes.Of(nodes),
            report.Rules.Select(rule => new Bodies.RuleSecond(rule.Rule, rule.Allowed[0], rule.Refused[0], rule.ShadowRefused[0], rule.Errors[0])),
            Bodies.Latency.Of(report),
            Bodies.RequestCounts.Of(query, report));
    }
}
