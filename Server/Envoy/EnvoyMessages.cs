using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Throttle.Server.Envoy.Protocol;
using Throttle.Server.Http;
using Code = Throttle.Server.Envoy.Protocol.RateLimitResponse.Types.Code;

namespace Throttle.Server.Envoy;

/// <summary>Reads and writes the messages of Envoy's gRPC service.</summary>
internal static class EnvoyMessages
{
    /// <summary>Reads a request.</summary>
    /// <exception cref="ApiProblemException">The request is invalid.</exception>
    public static EnvoyRequest Read(RateLimitRequest request) => Read(request.Domain, request.Descriptors, request.HitsAddend);

    /// <summary>Reads the parts of a request.</summary>
    /// <exception cref="ApiProblemException">The request is invalid.</exception>
    public static EnvoyRequest Read(string domain, IReadOnlyList<RateLimitDescriptor> given, uint hits)
    {
        EnvoyRequestJson.CheckRoom("descriptors", given.Count - 1, ApiLimits.MaxBatch);
        var descriptors = new EnvoyDescriptor[given.Count];
        for (var i = 0; i < descriptors.Length; i++)
        {
            descriptors[i] = Read(given[i], i);
        }

        return EnvoyRequestJson.RequestOf(domain, descriptors, hits);
    }

    /// <summary>Writes an answer.</summary>
    public static RateLimitResponse Write(in EnvoyAnswer answer)
    {
        var response = new RateLimitResponse { OverallCode = CodeOf(answer.Verdict.IsOver) };
        foreach (var status in answer.Verdict.Statuses)
        {
            response.Statuses.Add(Write(status));
        }

        foreach (var header in answer.Headers)
        {
            response.ResponseHeadersToAdd.Add(new HeaderValue { Key = header.Key, Value = header.Value });
        }

        if (answer.Metadata is { } metadata)
        {
            response.DynamicMetadata = Struct.Parser.ParseJson(metadata.ToJsonString());
        }

        return response;
    }

    private static EnvoyDescriptor Read(RateLimitDescriptor descriptor, int index)
    {
        var entries = new EnvoyEntry[descriptor.Entries.Count];
        if (entries.Length > EnvoyConfig.MaxEntries)
        {
            EnvoyRequestJson.CheckRoom(string.Create(CultureInfo.InvariantCulture, $"descriptors[{index}].entries"), entries.Length, EnvoyConfig.MaxEntries);
        }

        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = new(descriptor.Entries[i].Key, descriptor.Entries[i].Value);
        }

        return new(entries, descriptor.Limit is { } limit ? Read(limit, index) : null, descriptor.HitsAddend, descriptor.IsNegativeHits);
    }

    private static EnvoyLimit Read(RateLimitDescriptor.Types.RateLimitOverride limit, int index)
    {
        // Both enumerations have the same numbers, except that this one has no weeks.
        var unit = (EnvoyUnit)(int)limit.Unit;
        return EnvoyRequestJson.LimitOf(
            limit.RequestsPerUnit, System.Enum.IsDefined(unit) ? unit : null, string.Create(CultureInfo.InvariantCulture, $"descriptors[{index}].limit"));
    }

    private static RateLimitResponse.Types.DescriptorStatus Write(in EnvoyStatus status)
    {
        var written = new RateLimitResponse.Types.DescriptorStatus { Code = CodeOf(status.IsOver), LimitRemaining = status.Remaining };
        if (status.Limit is { } limit)
        {
            written.CurrentLimit = new()
            {
                Name = limit.Name,
                RequestsPerUnit = limit.RequestsPerUnit,
                Unit = (RateLimitResponse.Types.RateLimit.Types.Unit)(int)limit.Unit,
            };
            written.DurationUntilReset = status.ResetSeconds is { } seconds ? new() { Seconds = seconds } : null;
        }

        return written;
    }

    private static Code CodeOf(bool isOver) => isOver ? Code.OverLimit : Code.Ok;
}
