using Throttle.Core.Buckets.Ops;
using Throttle.Core.Fields;
using Throttle.Core.Limiters;

namespace Throttle.Grains.Interfaces.Operations;

/// <summary>The wire form of a <see cref="Standing"/>.</summary>
internal static class PackedStanding
{
    public static void Write(Standing standing, PackWriter pack)
    {
        pack.Add(standing.IsUsed);
        pack.AddOptional(standing.Balance);
        pack.Add(standing.Limit is not null);
        if (standing.Limit is not null)
        {
            var limit = LimitWire.From(standing.Limit);
            pack.Add(limit.Algorithm);
            pack.Add(limit.Numbers.Length, limit.Texts.Length);
            Array.ForEach(limit.Numbers, pack.Add);
            Array.ForEach(limit.Texts, pack.Add);
        }

        // Earlier releases ignore further numbers and texts.
        if (standing.PresumedAt > 0 || standing.Use is not null)
        {
            pack.Add(standing.PresumedAt);
        }

        if (standing.Use is { } use)
        {
            pack.Add(use.Limit, use.Remaining);
            pack.Add(use.ResetAfterTicks, use.Used);
            pack.Add(use.RestingUse, standing.PausedUntil);
            pack.Add(standing.Plan);
            if (standing.HasOnlyInitial)
            {
                pack.Add(true);
            }
        }
    }

    public static Standing Read(PackReader pack)
    {
        var standing = new Standing(pack.Flag(), pack.Optional(), pack.Flag() ? ReadLimit(pack) : null);
        standing = pack.TryNumber(out var presumedAt) ? standing with { PresumedAt = presumedAt } : standing;
        if (!pack.TryNumber(out var limit))
        {
            return standing;
        }

        return standing with
        {
            Use = new(limit, pack.Number(), pack.Number(), pack.Number(), pack.Number()),
            PausedUntil = pack.Number(),
            Plan = pack.TryText(out var plan) ? plan : null,
            HasOnlyInitial = pack.TryNumber(out var flag) && flag != 0,
        };
    }

    private static LimiterSpec ReadLimit(PackReader pack)
    {
        var (numbers, texts) = (Enumerable.Range(0, pack.Count()), Enumerable.Range(0, pack.Count()));
        return new LimitWire(pack.Text(), [.. numbers.Select(_ => pack.Number())], [.. texts.Select(_ => pack.TryText(out var text) ? text : null)]).ToSpec();
    }
}
