using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.Server.Envoy;

/// <summary>Lets a descriptor count for the configured limit of each reading of its path, and of each spelling.</summary>
internal readonly struct EnvoyReadings
{
    private readonly List<(int Origin, EnvoyDescriptor Descriptor)> _added = [];

    public EnvoyReadings(EnvoyConfig config, EnvoyRequest request, OtherSpellings spellings)
    {
        EnvoyDescriptor[]? sent = null;
        foreach (var (origin, descriptor) in request.Descriptors.Index())
        {
            var count = descriptor.CountReadings(spellings);
            if (count == 1 && config.SpellingsOf(request.Domain, descriptor, spellings) is null)
            {
                continue;
            }

            var readings = Enumerable.Range(0, count)
                .SelectMany(reading => OncePerLimit(config, request.Domain, descriptor with { Reading = reading }, spellings))
                .DistinctBy(read => read.BucketKey, StringComparer.Ordinal)
                .ToList();
            sent ??= [.. request.Descriptors];
            sent[origin] = readings[0].Descriptor;
            var limited = readings.Skip(1).Where(read => read.BucketKey is not null);
            _added.AddRange(limited.Select(read => (origin, read.Descriptor with { IsAdded = true })));
        }

        Request = sent is null ? request : request with { Descriptors = [.. sent, .. _added.Select(added => added.Descriptor)] };
    }

    /// <summary>The request, with one more descriptor for each reading that has another bucket.</summary>
    public EnvoyRequest Request { get; }

    /// <summary>Whether a descriptor has several readings.</summary>
    public bool AreSeveral => _added.Count > 0;

    /// <summary>Returns the index of the sent descriptor that one of <see cref="Request"/> is a reading of.</summary>
    public int OriginOf(int index)
    {
        var sentCount = Request.Descriptors.Length - _added.Count;
        return index < sentCount ? index : _added[index - sentCount].Origin;
    }

    /// <summary>Returns the verdict with one status for each descriptor that the proxy sent: the strictest of its readings.</summary>
    public EnvoyVerdict Fold(EnvoyVerdict verdict)
    {
        if (!AreSeveral)
        {
            return verdict;
        }

        var statuses = verdict.Statuses[..^_added.Count];
        foreach (var (i, (origin, _)) in _added.Index())
        {
            statuses[origin] = new[] { statuses[origin], verdict.Statuses[statuses.Length + i] }.MinBy(status => (!status.IsOver, status.Limit is null, status.Remaining));
        }

        return verdict with { Statuses = statuses };
    }

    /// <summary>The plainest spelling has the lowest rank.</summary>
    private static (int Length, int OtherSchemes) RankOf(EnvoyDescriptor descriptor)
    {
        var entries = descriptor.Normalize();
        var spelled = entries.Where(entry => Spelling.IsPath(entry.Key) || AuthScheme.IsIn(entry.Key));
        return (spelled.Sum(entry => entry.Value.Length), entries.Count(EnvoySpellings.HasOtherScheme));
    }

    /// <summary>Returns one spelling for each limit, starting with the descriptor's own. An unlimited spelling has no key.</summary>
    private static IEnumerable<(EnvoyDescriptor Descriptor, string? BucketKey)> OncePerLimit(
        EnvoyConfig config, string domain, EnvoyDescriptor descriptor, OtherSpellings spellings)
    {
        var others = config.SpellingsOf(domain, descriptor, spellings) ?? [];
        var byLimit = others.Select(entries => descriptor with { Respelled = entries })
            .Prepend(descriptor)
            .Select(spelled => (Descriptor: spelled, Match: config.Match(domain, spelled)))
            .GroupBy(spelled => spelled.Match?.FileRule, StringComparer.Ordinal);
        foreach (var ofLimit in byLimit)
        {
            // Otherwise each parameter, a last slash, and each case of a scheme would make a new bucket.
            var (chosen, match) = ofLimit.MinBy(spelled => RankOf(spelled.Descriptor));
            yield return (chosen, match is { Limit.IsUnlimited: false } ? match.BucketKey : null);
        }
    }
}
