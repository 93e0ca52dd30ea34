using System.Globalization;
using Microsoft.Extensions.Logging;
using Orleans.Metadata;

namespace Throttle.Client;

/// <summary>
/// Tells which messages and stored formats every silo can read. Ask it before using one that an earlier release lacks. Safe for concurrent use.
/// </summary>
/// <remarks>
/// Each silo names its newest format in its grain manifest, which Orleans passes to all silos and clients. A silo of version 0.1.0 names none.
/// </remarks>
/// <param name="log">Learns of each change.</param>
/// <param name="manifests">The manifests of the active silos; null without an Orleans runtime, in which case there is only this version.</param>
/// <param name="membership">The members of the cluster; null in a client.</param>
internal sealed partial class ClusterFormat(
    ILogger<ClusterFormat> log, IClusterManifestProvider? manifests = null, IClusterMembershipService? membership = null)
{
    /// <summary>The format of version 0.1.0, whose silos cannot share a cluster with this version.</summary>
    public const int First = 1;

    /// <summary>The format of the last release, which every silo of the cluster reads. docs/upgrading.md lists the formats.</summary>
    public const int Oldest = 4;

    /// <summary>
    /// The format from which the key of a rule can have <c>|hash</c>, a condition over 1,000 networks, and on-error <c>local</c>.
    /// </summary>
    public const int HashesAndLongLists = 5;

    /// <summary>The format from which all spellings of a request share a key.</summary>
    public const int SharedKeys = 5;

    /// <summary>Silos tell which rules they declare, and the rules keep the marks of declarations.</summary>
    public const int DeclaredRules = 5;

    /// <summary>The newest format that this version reads.</summary>
    public const int Latest = 5;

    /// <summary>The property of the rule grain in which a silo names its format.</summary>
    public const string Property = "throttle-format";

    /// <summary>The type of the rule grain.</summary>
    public static readonly GrainType RuleGrain = GrainType.Create("throttle-rules");

    private readonly Lock _looking = new();
    private volatile Seen _seen = new(null, null, Oldest);

    /// <summary>Whether every silo reads this format.</summary>
    public bool Has(int format)
    {
        if (manifests is null)
        {
            return format <= Latest;
        }

        var seen = _seen;
        var isCurrent = ReferenceEquals(seen.Manifest, manifests.Current) && ReferenceEquals(seen.Members, membership?.CurrentSnapshot);
        return format <= (isCurrent ? seen.Format : Look(manifests));
    }

    /// <summary>Whether a silo is known to lack this format. Unlike <see cref="Has"/>, it ignores an unknown silo.</summary>
    public bool HasSiloWithout(int format) =>
        !Has(format) && manifests!.Current.Silos.Any(silo => !silo.Key.IsClient && FormatOf(silo.Value) < format);

    /// <summary>Looks at every change of the cluster, so that the format is known when the first question comes while a silo is stopping.</summary>
    public void Follow(BackgroundLoops loops)
    {
        loops.Run("The watch for the formats of silos", () => FollowAsync(manifests?.Updates));
        loops.Run("The watch for the format of the cluster", () => FollowAsync(membership?.MembershipUpdates));

        async Task FollowAsync<T>(IAsyncEnumerable<T>? updates)
        {
            if (manifests is null || updates is null)
            {
                return;
            }

            await foreach (var _ in updates.WithCancellation(loops.Stopping).ConfigureAwait(false))
            {
                Has(Latest);
            }
        }
    }

    /// <summary>Returns the properties in which a silo describes its Throttle; null if it has no grains of Throttle.</summary>
    public static IReadOnlyDictionary<string, string>? PropertiesOf(GrainManifest silo) => silo.Grains.TryGetValue(RuleGrain, out var grain) ? grain.Properties : null;

    /// <summary>Returns the format of a silo; null if it has no grains of Throttle.</summary>
    private static int? FormatOf(GrainManifest silo) => PropertiesOf(silo) is not { } properties ? null
        : int.TryParse(properties.GetValueOrDefault(Property), CultureInfo.InvariantCulture, out var format) ? Math.Min(format, Latest)
        : First;

    private int Look(IClusterManifestProvider provider)
    {
        lock (_looking)
        {
            var (manifest, members, before) = (provider.Current, membership?.CurrentSnapshot, _seen.Format);
            var format = manifest.Silos.Where(silo => !silo.Key.IsClient).Min(silo => FormatOf(silo.Value)) ?? before;

            // A silo that has just joined, or that hands its buckets over, has no manifest here. It may be an old one.
            if (members?.Members.Values.Any(IsUnknown) == true)
            {
                format = Math.Min(format, before);
            }

            _seen = new(manifest, members, format);

            // Going back to the last release loses no data. Such a silo itself reports rules that it cannot read.
            if (format < Math.Min(before, Oldest))
            {
                LogOlderSilo(log, format, before);
            }

            return format;

            bool IsUnknown(ClusterMember member) =>
                member.Status is SiloStatus.Active or SiloStatus.ShuttingDown or SiloStatus.Stopping && !manifest.Silos.ContainsKey(member.SiloAddress);
        }
    }

    [LoggerMessage(
        1,
        LogLevel.Error,
        "A silo that reads only format {Format} has joined a cluster that has used format {Before}. "
            + "It may lose data that was stored since. Upgrade it")]
    private static partial void LogOlderSilo(ILogger log, int format, int before);

    private sealed record Seen(ClusterManifest? Manifest, ClusterMembershipSnapshot? Members, int Format);
}
