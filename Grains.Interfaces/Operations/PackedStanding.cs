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

        // Earlier releases ignore a further number.
        if (standing.PresumedAt > 0)
        {
            pack.Add(standing.PresumedAt);
        }
    }

    public static Standing Read(PackReader pack)
    {
        var standing = new Standing(pack.Flag(), pack.Optional(), pack.Flag() ? ReadLimit(pack) : null);
        return pack.TryNumber(out var presumedAt) ? standing with { PresumedAt = presumedAt } : standing;
    }

    private static LimiterSpec ReadLimit(PackReader pack)
    {
        var (numbers, texts) = (Enumerable.Range(0, pack.Count()), Enumerable.Range(0, pack.Count()));
        return new LimitWire(pack.Text(), [.. numbers.Select(_ => pack.Number())], [.. texts.Select(_ => pack.TryText(out var text) ? text : null)]).ToSpec();
    }
}
