using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;

namespace Throttle.Grains;

/// <summary>Refuses options that are out of range, and reports all faults together.</summary>
internal sealed class BucketGrainOptionsValidator : IValidateOptions<BucketGrainOptions>
{
    public ValidateOptionsResult Validate(string? name, BucketGrainOptions options)
    {
        List<string> faults = [];
        if (options.BatchPermits is < 1 or > Limits.MaxPermits)
        {
            faults.Add($"BatchPermits is {options.BatchPermits}; use 1 to {Limits.MaxPermits}.");
        }

        if (options.FlushInterval < BucketGrainOptions.ShortestFlushInterval
            || options.FlushInterval > BucketGrainOptions.LongestFlushInterval)
        {
            faults.Add(
                $"FlushInterval is {options.FlushInterval}; use {BucketGrainOptions.ShortestFlushInterval} to "
                + $"{BucketGrainOptions.LongestFlushInterval}.");
        }

        if (options.MaxQueuedCalls is < 2 or > BucketGrainOptions.MostQueuedCalls)
        {
            faults.Add($"MaxQueuedCalls is {options.MaxQueuedCalls}; use 2 to {BucketGrainOptions.MostQueuedCalls}.");
        }

        if (options.MaxBuckets < 1)
        {
            faults.Add($"MaxBuckets is {options.MaxBuckets}; use 1 or more.");
        }

        if (options.MonitoredKeys < 0)
        {
            faults.Add($"MonitoredKeys is {options.MonitoredKeys}; use 0 or more.");
        }

        foreach (var space in options.FailClosedSpaces.Where(space => !InlineCall.IsSpace(space)))
        {
            faults.Add($"FailClosedSpaces has '{ShownText.Of(space)}'; use the characters a-z, 0-9 and -.");
        }

        return faults.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(faults);
    }
}
