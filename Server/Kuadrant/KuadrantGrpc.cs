using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Server.Audit;
using Throttle.Server.Envoy;
using Throttle.Server.Envoy.Protocol;
using Throttle.Server.Grpc;
using Throttle.Server.Http;
using Throttle.Server.Kuadrant.Protocol;
using Code = Throttle.Server.Envoy.Protocol.RateLimitResponse.Types.Code;
using RateLimitService = Throttle.Server.Kuadrant.Protocol.RateLimitService;

namespace Throttle.Server.Kuadrant;

/// <summary>
/// Kuadrant's gRPC service, answered by Throttle's rules. A reservation is a hold on the permits of all rules that match. If nobody commits it,
/// the permits come back.
/// </summary>
[BindServiceMethod(typeof(KuadrantGrpc), nameof(BindService))]
internal sealed class KuadrantGrpc(IThrottle throttle, EnvoyRules rules, IRules store, EnvoyOptions options) : RateLimitService.RateLimitServiceBase
{
    /// <summary>Describes the service for gRPC reflection.</summary>
    public static ServiceDescriptor Descriptor => RateLimitService.Descriptor;

    public static void BindService(ServiceBinderBase binder, RateLimitService.RateLimitServiceBase? service) => RateLimitService.BindService(new RawTextBinder(binder), service);

    /// <inheritdoc/>
    /// <remarks>Takes nothing, whatever the hits of the request.</remarks>
    [OwnIdempotency]
    public override async Task<RateLimitResponse> CheckRateLimit(RateLimitRequest request, ServerCallContext context)
    {
        var asked = EnvoyMessages.Read(request);
        var check = asked with { Descriptors = Array.ConvertAll(asked.Descriptors, descriptor => descriptor with { HitsAddend = 0, IsNegative = false }) };
        return EnvoyMessages.Write(new(await rules.DecideAsync(context.GetHttpContext(), check, context.CancellationToken).ConfigureAwait(false), [], null));
    }

    /// <inheritdoc/>
    [ChecksScope]
    public override async Task<RateLimitResponse> Report(RateLimitRequest request, ServerCallContext context)
    {
        await ReportAsync(context.GetHttpContext(), EnvoyMessages.Read(request)).ConfigureAwait(false);
        return new() { OverallCode = Code.Ok };
    }

    /// <inheritdoc/>
    /// <remarks>An estimate above a limit holds half of the limit, so that the request still has a chance.</remarks>
    public override async Task<ReserveResponse> Reserve(ReserveRequest request, ServerCallContext context)
    {
        var asked = EnvoyMessages.Read(request.Domain, request.Descriptors, 0);
        var lifetime = LifetimeOf(request);
        var matched = rules.Match(context.GetHttpContext(), asked);
        var refusal = new ReserveResponse { Code = options.Shadow ? Code.Ok : Code.OverLimit };
        if (Array.Exists(matched, one => one.Refusal is not null))
        {
            return refusal;
        }

        var holds = new List<string>();
        var amount = (long)Math.Min(request.Amount, Limits.MaxPermits);
        foreach (var (descriptor, one) in matched.SelectMany(descriptor => descriptor.RequestsFor(amount, takesLeases: true), (descriptor, one) => (descriptor, one)))
        {
            var decision = await HoldAsync(one with { Id = NewId(lifetime) }, context.CancellationToken).ConfigureAwait(false);
            if (decision is { NeverFits: true, Limit: > 0, Rule: { } rule })
            {
                var half = decision.Limit / 2 / Math.Max(1, descriptor.PriceOf(rule));
                decision = await HoldAsync(one with { Cost = Math.Max(1, half), Id = NewId(lifetime) }, context.CancellationToken).ConfigureAwait(false);
            }

            if (!decision.IsAllowed)
            {
                await SettleAsync(string.Join('.', holds), 0).ConfigureAwait(false);
                return refusal;
            }

            holds.AddRange(decision.Hold is { } hold ? [hold] : []);
        }

        // A dot also separates the rules of one hold.
        return new() { Code = Code.Ok, ReservationId = string.Join('.', holds) };
    }

    /// <inheritdoc/>
    public override async Task<CommitResponse> Commit(CommitRequest request, ServerCallContext context)
    {
        var amount = (long)Math.Min(request.ActualAmount, Limits.MaxPermits);
        var settled = (await SettleAsync(request.ReservationId, amount, context.GetHttpContext()).ConfigureAwait(false)).OrThrow();
        if (settled.All(rule => rule.Settlement is null) && amount > 0)
        {
            var asked = EnvoyMessages.Read(request.Domain, request.Descriptors, (uint)Math.Min(request.ActualAmount, uint.MaxValue));
            await ReportAsync(context.GetHttpContext(), asked).ConfigureAwait(false);
        }

        return new() { ReservationReleased = settled.Any(rule => rule.Settlement is { IsLate: false }) };
    }

    private static RequestId NewId(TimeSpan lifetime) => new($"{Guid.NewGuid()}") { Lifetime = lifetime, OnExpiry = OnExpiry.Return };

    private static TimeSpan LifetimeOf(ReserveRequest request)
    {
        if (request.Ttl is not { } ttl)
        {
            return RequestId.DefaultLifetime;
        }

        // A longer time is shortened, as in Kuadrant's own service.
        var lifetime = TimeSpan.FromSeconds(Math.Clamp(ttl.Seconds, -1, (long)RequestId.MaxLifetime.TotalSeconds)) + TimeSpan.FromTicks(ttl.Nanos / 100);
        return lifetime < TimeSpan.FromMilliseconds(1) ? throw new ApiProblemException(ApiProblem.InvalidField("ttl", $"{ttl}", "1 ms or more"))
            : lifetime > RequestId.MaxLifetime ? RequestId.MaxLifetime
            : lifetime;
    }

    private ValueTask<Decision> HoldAsync(ThrottleRequest request, CancellationToken cancellationToken) =>
        Misuse.CatchAsync(throttle.ReserveAsync, request, "", cancellationToken);

    /// <summary>Corrects holds to the real cost. A started correction is not cancelled, so that no permits stay taken.</summary>
    /// <param name="holds">The holds; empty for none.</param>
    /// <param name="cost">The real cost.</param>
    /// <param name="caller">The call that brought the holds; null if this service has just taken them.</param>
    private async Task<IReadOnlyList<SettledRule>> SettleAsync(string holds, long cost, HttpContext? caller = null)
    {
        if (holds.Length == 0)
        {
            return [];
        }

        try
        {
            caller?.CheckProof(store.Current, holds);
            return await Misuse.CatchAsync(throttle.SettleAsync(holds, cost, cancellationToken: CancellationToken.None), "actual_amount").ConfigureAwait(false);
        }
        catch (FormatException)
        {
            // This is not a reservation of ours.
            return [];
        }
    }

    /// <summary>Takes permits for hits that were already used, as far as the buckets have them or may owe them. Gives permits back for negative hits.</summary>
    private async Task ReportAsync(HttpContext context, EnvoyRequest request)
    {
        if (request.Asks)
        {
            context.RequireAsk();
        }

        if (request.GivesBack)
        {
            await context.RequireAsync(TokenPolicies.Refund).ConfigureAwait(false);
        }

        foreach (var (i, matched) in rules.Match(context, request).Index())
        {
            var hits = request.HitsOf(request.Descriptors[i]);
            _ = request.Descriptors[i].IsNegative
                ? await rules.ReturnAsync(context, matched, hits, i).ConfigureAwait(false)
                : await throttle.ChargeAsync(matched, hits).ConfigureAwait(false);
        }
    }
}
