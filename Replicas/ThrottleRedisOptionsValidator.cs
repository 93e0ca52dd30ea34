using System.Net;
using Microsoft.Extensions.Options;
using Throttle.Core;

namespace Throttle.Replicas;

/// <summary>Refuses options that are out of range, and reports all faults together.</summary>
internal sealed class ThrottleRedisOptionsValidator : IValidateOptions<ThrottleRedisOptions>
{
    public ValidateOptionsResult Validate(string? name, ThrottleRedisOptions options)
    {
        List<string> faults = [];
        CheckId(nameof(options.ServiceId), options.ServiceId);
        CheckId(nameof(options.ClusterId), options.ClusterId);
        if (options.Port is < 0 or > IPEndPoint.MaxPort)
        {
            faults.Add($"Port is {options.Port}; use 1 to {IPEndPoint.MaxPort}, or 0 for any free port.");
        }

        if (IPAddress.Any.Equals(options.AdvertisedAddress) || IPAddress.IPv6Any.Equals(options.AdvertisedAddress))
        {
            faults.Add($"AdvertisedAddress is {options.AdvertisedAddress}; use an address at which the other replicas reach this one.");
        }

        return faults.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(faults);

        void CheckId(string setting, string? id)
        {
            if (id is not null && !ReplicaIds.IsValid(id))
            {
                faults.Add($"{setting} is '{ShownText.Of(id)}'; use 1 to {ReplicaIds.MaxLength} letters, digits, '.', '_' or '-'.");
            }
        }
    }
}
