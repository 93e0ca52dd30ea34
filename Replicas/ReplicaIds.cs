using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Hosting;

namespace Throttle.Replicas;

/// <summary>The ids of the cluster that an application's replicas form.</summary>
internal sealed record ReplicaIds(string Service, string Cluster)
{
    public const int MaxLength = 100;

    private const int HashBytes = 4;

    public static bool IsValid(string id) => id.Length is > 0 and <= MaxLength && id.All(IsAllowed);

    public static ReplicaIds Of(ThrottleRedisOptions options, IHostEnvironment? host)
    {
        var application = host?.ApplicationName is { Length: > 0 } name ? name : Assembly.GetEntryAssembly()?.GetName().Name;
        var service = options.ServiceId ?? IdOf($"{application}-{host?.EnvironmentName ?? Environments.Production}");
        return new(service, options.ClusterId ?? service);
    }

    private static bool IsAllowed(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-';

    /// <summary>Stored data depends on the result, so it never changes. The hash keeps names apart that lose letters.</summary>
    private static string IdOf(string names)
    {
        var lower = names.ToLowerInvariant();
        if (IsValid(lower))
        {
            return lower;
        }

        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(lower)), 0, HashBytes);
        var kept = lower.Select(letter => IsAllowed(letter) ? letter : '_').Take(MaxLength - hash.Length - 1);
        return $"{string.Concat(kept)}-{hash}";
    }
}
