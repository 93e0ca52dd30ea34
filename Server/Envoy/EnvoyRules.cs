using System.Globalization;
using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Server.Audit;
using Throttle.Server.Http;

namespace Throttle.Server.Envoy;

/// <summary>
/// Decides Envoy's descriptors by Throttle's rules. The attributes of a request are the entries of its descriptor, and <c>domain</c>.
/// </summary>
internal sealed class EnvoyRules(IThrottle throttle, AdminBuckets admin, IRules rules, EnvoyOptions options, EnvoyWarnings warnings)
{
    // The longest duration of protocol buffers.
    private const long MostSeconds = 315_576_000_000;

    /// <summary>Decides one request. Each descriptor is decided separately.</summary>
    /// <exception cref="ApiProblemException">The request is invalid, or the caller may not use a rule that matches.</exception>
    public async ValueTask<EnvoyVerdict> DecideAsync(HttpContext context, EnvoyRequest request, CancellationToken cancellationToken)
    {
        var matched = Match(context, request);
        cancellationToken.ThrowIfCancellationRequested();
        var statuses = await Task.WhenAll(matched.Select((one, i) => DecideAsync(context, request, one, i))).ConfigureAwait(false);
        var limited = statuses.Where(status => status.Limit is not null).ToArray();
        var isOver = Array.Exists(statuses, status => status.IsOver);
        return new(isOver && !options.Shadow, statuses, limited.Length == 0 ? null : limited.MinBy(status => (!status.IsOver, status.Remaining)), isOver && options.Shadow);
    }

    /// <summary>Returns the rules of each descriptor.</summary>
    /// <exception cref="ApiProblemException">The request is too much work, or the caller may not use a rule that matches.</exception>
    public MatchedRules[] Match(HttpContext context, EnvoyRequest request)
    {
        var set = rules.Current;
        AcquireEndpoint.CheckWork(request.Descriptors.Length, set.CommonRules);
        var matched = Array.ConvertAll(request.Descriptors, descriptor => new MatchedRules(set, request.Domain, descriptor, options));
        foreach (var asked in matched.SelectMany(one => one.RequestsFor(0)))
        {
            context.CheckRules(set, asked);
        }

        return matched;
    }

    /// <summary>Gives back the negative hits of a descriptor. The caller must have been allowed to.</summary>
    public async Task<Decision> ReturnAsync(HttpContext context, MatchedRules matched, long hits, int index)
    {
        var id = context.ReadId() is { } key ? IdempotencyKey.OfItem(key, index) : null;
        Decision? all = null;
        foreach (var one in matched.RequestsFor(hits, takesLeases: true))
        {
            var (state, _) = await Misuse.CatchAsync((request, _) => admin.ReturnAsync(context.NoteOf(), request, null, id), one, PathOf(index), CancellationToken.None).ConfigureAwait(false);
            all = DescriptorCalls.Join(all, state.OrThrow());
        }

        return all ?? new(0);
    }

    private static string PathOf(int index) => string.Create(CultureInfo.InvariantCulture, $"descriptors[{index}].");

    private static EnvoyStatus StatusOf(Decision decision, bool isOver)
    {
        // Rules have 64-bit numbers and any period. The protocol shows the numbers up to 32 bits, and no unit.
        var limit = decision.Rule is { } rule ? new EnvoyLimit((uint)Math.Min(decision.Limit, uint.MaxValue), default) { Name = rule.Id } : null;
        long? seconds = decision.ResetHint is { } wait ? Math.Min(MostSeconds, RateLimitFields.Seconds(wait.Ticks)) : null;
        return new(limit, isOver, (uint)Math.Clamp(decision.Remaining, 0, uint.MaxValue), seconds);
    }

    /// <remarks>A descriptor with 0 hits asks whether there is room. As by Envoy's configuration, it is over the limit if no hits remain.</remarks>
    private async Task<EnvoyStatus> DecideAsync(HttpContext context, EnvoyRequest request, MatchedRules matched, int index)
    {
        var descriptor = request.Descriptors[index];
        var hits = request.HitsOf(descriptor);
        if (descriptor.IsNegative)
        {
            return StatusOf(await ReturnAsync(context, matched, hits, index).ConfigureAwait(false), isOver: false);
        }

        if (hits == 0)
        {
            var state = await throttle.LookAsync(matched).ConfigureAwait(false);
            return StatusOf(state, !state.IsAllowed || state is { Rule: not null, Error: null, Remaining: 0 });
        }

        warnings.NoteLeases(matched);
        var isUsed = options.CountsRefused(descriptor);
        var decision = await (isUsed ? throttle.ChargeAsync(matched, hits) : throttle.TakeAsync(matched, hits)).ConfigureAwait(false);
        if (isUsed && decision is { IsAllowed: false, Error: null })
        {
            // The refusal shows the buckets as they were before the charge.
            return StatusOf(await throttle.LookAsync(matched).ConfigureAwait(false), isOver: true);
        }

        return StatusOf(decision, !decision.IsAllowed);
    }
}
