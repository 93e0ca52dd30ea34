using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.Hosting;

namespace Throttle.Server.Replay;

/// <summary>Replays a recording against an engine, whose clock it moves to the instant of each line.</summary>
/// <remarks>
/// Nothing waits: a request that may wait gets a reservation, and the answer has its delay. A <c>concurrency</c> rule cannot predict
/// when a place is free, so it refuses a request that would have to wait.
/// </remarks>
internal sealed class ReplayRun(IThrottle throttle, RuleSet rules, VirtualTimeProvider clock, ReplayTotals totals)
{
    private const int LinesBetweenReports = 1024;

    private readonly HeldLeases _leases = new();
    private readonly bool _readsUserAgent = rules.ReadAttributes.Contains(LoggedHeaders.UserAgent);
    private readonly bool _hasConcurrency = rules.Rules.Any(rule => rule.Mode != RuleMode.Off && HasLeases(rule));

    /// <summary>Replays all lines.</summary>
    /// <param name="lines">The recording.</param>
    /// <param name="writer">Where each answer goes, or null.</param>
    /// <param name="pace">What holds lines back until they are due, or null.</param>
    /// <param name="progress">Told now and then how many lines have been replayed, or null.</param>
    /// <param name="cancellationToken">Stops between two lines.</param>
    public async Task RunAsync(
        ReplayLines lines, ReplayWriter? writer, ReplayPace? pace, Action<long>? progress, CancellationToken cancellationToken)
    {
        var done = 0L;
        var seen = new SeenAttributes(rules);
        var doubts = new LineDoubts(rules, lines.GuessedFormat);
        var format = lines.Format!;
        lines.Sorted.Restart();
        while (lines.Sorted.MoveNext())
        {
            var number = lines.Sorted.CurrentKey.Number;
            var entry = format.Read(lines.Sorted.CurrentText);
            entry = _readsUserAgent ? entry with { Request = WithUserAgent(entry.Request) } : entry;
            seen.Add(entry.Request.Attributes);
            doubts.Add(number, entry.Doubts);
            if (pace is not null)
            {
                await pace.WaitAsync(entry.At, cancellationToken).ConfigureAwait(false);
            }

            clock.AdvanceTo(new DateTimeOffset(entry.At, TimeSpan.Zero));
            await PlayAsync(number, entry, writer, cancellationToken).ConfigureAwait(false);
            if (pace is not null)
            {
                // At this speed somebody may watch, so each answer is written at once.
                writer?.Flush();
            }

            if (++done % LinesBetweenReports == 0 || pace is not null)
            {
                cancellationToken.ThrowIfCancellationRequested();
                progress?.Invoke(done);
            }
        }

        totals.Warnings = done == 0 ? [] : [.. lines.Warnings(), .. doubts.Warnings, .. seen.Warnings()];
        totals.Notes = [.. doubts.Notes];
        writer?.Flush();
        progress?.Invoke(done);
    }

    private async ValueTask PlayAsync(long number, ReplayEntry entry, ReplayWriter? writer, CancellationToken cancellationToken)
    {
        Decision decision;
        try
        {
            decision = await AskAsync(entry, cancellationToken).ConfigureAwait(false);
        }
        catch (ArgumentException e)
        {
            totals.Failed.Add(number, Errors.WithoutParameter(e));
            return;
        }

        decision = entry.Request.Others.Length == 0 ? decision : StrictestAnswers.Of(decision);
        totals.Add(entry, decision);
        if (entry.PathFault is { } fault)
        {
            totals.UnclearPaths.Add(number, fault);
        }

        writer?.Write(number, entry, decision);
    }

    private ValueTask<Decision> AskAsync(in ReplayEntry entry, CancellationToken cancellationToken)
    {
        var request = WithoutBlocking(entry.Request);
        return entry.Op switch
        {
            ReplayOp.Peek => throttle.PeekAsync(request, cancellationToken),
            ReplayOp.Return => ReturnAsync(request, cancellationToken),
            _ => _hasConcurrency ? AcquireAsync(request, cancellationToken) : throttle.ReserveAsync(request, cancellationToken),
        };
    }

    private async ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken)
    {
        var decision = await throttle.ReserveAsync(request, cancellationToken).ConfigureAwait(false);
        if (decision.Lease is { } lease)
        {
            _leases.Add(request, lease, decision.ExpiresAt, clock.GetUtcNow());
        }

        return decision;
    }

    /// <summary>Ends the lease of the request and shows its buckets. A request without a lease gives its permits back.</summary>
    private async ValueTask<Decision> ReturnAsync(ThrottleRequest request, CancellationToken cancellationToken)
    {
        if (_leases.Take(request, clock.GetUtcNow()) is not { } lease)
        {
            return await throttle.ReturnAsync(request, at: null, cancellationToken).ConfigureAwait(false);
        }

        await throttle.EndLeaseAsync(lease, cancellationToken).ConfigureAwait(false);
        return await throttle.PeekAsync(request with { Cost = 0 }, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Gives the user agent of a log the name that it has in a live request.</summary>
    private static ThrottleRequest WithUserAgent(in ThrottleRequest request)
    {
        if (request.Attributes.Find(LoggedHeaders.Agent) is not { } agent || request.Attributes.Find(LoggedHeaders.UserAgent) is not null)
        {
            return request;
        }

        var readings = request.Split().Select(one => one with { Attributes = one.Attributes.Behind([(LoggedHeaders.UserAgent, agent)]) });
        return ThrottleRequest.AllOf([.. readings]);
    }

    private static bool HasLeases(Rule rule) => rule.AllLimits.Any(limit => limit is ConcurrencySpec);

    private ThrottleRequest WithoutBlocking(in ThrottleRequest request)
    {
        if (!_hasConcurrency || request.MaxWait == TimeSpan.Zero)
        {
            return request;
        }

        var matches = new MatchBuffer(stackalloc int[16]);
        try
        {
            rules.Match(request.Attributes, ref matches);
            foreach (var index in matches.Items)
            {
                if (HasLeases(rules.Rules[index]))
                {
                    totals.WaitsIgnored++;
                    return request with { MaxWait = TimeSpan.Zero };
                }
            }

            return request;
        }
        finally
        {
            matches.Dispose();
        }
    }
}
