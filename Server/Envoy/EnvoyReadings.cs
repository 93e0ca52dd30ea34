namespace Throttle.Server.Envoy;

/// <summary>Lets a descriptor with an ambiguous path count for the configured limit of each reading.</summary>
internal readonly struct EnvoyReadings
{
    private readonly List<(int Origin, EnvoyDescriptor Descriptor)> _added = [];

    public EnvoyReadings(EnvoyConfig config, EnvoyRequest request)
    {
        foreach (var (origin, descriptor) in request.Descriptors.Index())
        {
            if (descriptor.CountReadings() is > 1 and var count)
            {
                _added.AddRange(Enumerable.Range(0, count)
                    .Select(reading => descriptor with { Reading = reading })
                    .Select(read => (Descriptor: read, Key: config.Match(request.Domain, read) is { Limit.IsUnlimited: false } match ? match.BucketKey : null))
                    .DistinctBy(read => read.Key, StringComparer.Ordinal)
                    .Where(read => read is { Descriptor.Reading: > 0, Key: not null })
                    .Select(read => (origin, read.Descriptor)));
            }
        }

        Request = _added.Count == 0 ? request : request with { Descriptors = [.. request.Descriptors, .. _added.Select(added => added.Descriptor)] };
    }

    /// <summary>The request, with one more descriptor for each reading that has another bucket.</summary>
    public EnvoyRequest Request { get; }

    /// <summary>Returns the verdict with one status for each descriptor that the proxy sent: the strictest of its readings.</summary>
    public EnvoyVerdict Fold(EnvoyVerdict verdict)
    {
        if (_added.Count == 0)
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
}
