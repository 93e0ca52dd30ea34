using System.ComponentModel.DataAnnotations;
using Throttle.AspNetCore.Regions;
using Throttle.Core.Regions;
using Throttle.Server.Hosting;

namespace Throttle.Server.Regions;

/// <summary>
/// The other regions with which a server shares the buckets of rules with <c>across-regions</c>. Set name, peers and token together.
/// </summary>
public sealed class RegionOptions : IValidatableObject
{
    /// <summary>The most peers.</summary>
    public const int MaxPeers = RegionLimits.MaxRegions;

    /// <summary>The region's name, which must differ from the names of all peers; null for a server without peers.</summary>
    [Option(
        "--region",
        "NAME",
        "The name of this server's region, which must be unique among its peers. All nodes of a cluster have the same name.",
        Range = "1 to 100 of the characters a-z, 0-9 and -")]
    public string? Name { get; set; }

    /// <summary>The addresses of all other regions, such as <c>https://us.example.com</c>; 1 to <see cref="MaxPeers"/>.</summary>
    [Option(
        "--peers",
        "URL",
        "The addresses of all other regions that share the buckets of rules with 'across-regions: true'. For a cluster, use the address of any node or of a load balancer.",
        Range = "1 to 100 addresses such as https://us.example.com")]
    public IReadOnlyList<string> Peers { get; set; } = [];

    /// <summary>The token that regions send to one another. It must be the same in all regions.</summary>
    [Option("--peer-token", "TOKEN", "The token that regions send to one another. It must be the same in all regions.", Range = ServerOptions.TokenRange, IsSecret = true)]
    [RegularExpression("[!-~]{1,1000}")]
    public string? Token { get; set; }

    /// <summary>The time for which changes are collected before they are sent; 100 ms by default.</summary>
    public TimeSpan Interval { get; set; } = PeerSettings.Default.Interval;

    /// <summary>The interval at which the server checks, without a change, whether a peer lacks anything; 30 s by default.</summary>
    public TimeSpan CheckInterval { get; set; } = PeerSettings.Default.CheckInterval;

    /// <summary>Whether the server exchanges by itself. Tests turn this off and start each exchange.</summary>
    internal bool IsAutomatic { get; set; } = true;

    /// <summary>Measures time-outs and pauses. They are real times, because they are about machines, not about rules.</summary>
    internal TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>The seed of the random numbers that spread retries over time; null for a random one.</summary>
    internal int? JitterSeed { get; set; }

    /// <summary>Creates the HTTP handler for requests to peers. Tests replace it.</summary>
    internal Func<HttpMessageHandler> CreateHandler { get; set; } = PeerSettings.Default.CreateHandler;

    /// <summary>The endpoints of the peers, without the invalid ones that <see cref="Validate"/> reports.</summary>
    internal IReadOnlyList<Uri> Endpoints => [.. Peers.Select(PeerSettings.EndpointOf).OfType<Uri>().Distinct()];

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        string[] missing =
        [
            .. new[] { (nameof(Name), Name is null), (nameof(Peers), Peers.Count == 0), (nameof(Token), string.IsNullOrEmpty(Token)) }.Where(part => part.Item2).Select(part => $"{{{part.Item1}}}"),
        ];
        if (missing.Length == 3)
        {
            yield break;
        }

        if (missing.Length > 0)
        {
            yield return new($"{{Name}}, {{Peers}} and {{Token}} must be set together; {string.Join(" and ", missing)} {(missing.Length == 1 ? "is" : "are")} missing.");
        }

        if (Name is not null && RegionLimits.RegionFault(Name) is not null)
        {
            yield return new(null, [nameof(Name)]);
        }

        if (Peers.Count > MaxPeers)
        {
            yield return new($"{{Peers}} has {Peers.Count} addresses; use 1 to {MaxPeers}.");
        }

        foreach (var peer in Peers.Where(peer => PeerSettings.EndpointOf(peer) is null))
        {
            yield return new($"{{Peers}} has '{peer}'; use an address such as https://us.example.com.");
        }

        foreach (var open in Endpoints.Where(PeerSettings.IsExposed))
        {
            yield return new($"{{Peers}} has 'http://{open.Authority}', which would send the peer token without encryption; use https.");
        }

        foreach (var twice in Peers.GroupBy(PeerSettings.EndpointOf).Where(same => same.Key is not null && same.Count() > 1))
        {
            yield return new($"{{Peers}} has '{twice.Last()}' twice; remove one of them.");
        }
    }

    internal PeerSettings ToSettings() => new(Name!, Endpoints, () => Token)
    {
        Interval = Interval,
        CheckInterval = CheckInterval,
        IsAutomatic = IsAutomatic,
        Time = Time,
        JitterSeed = JitterSeed,
        CreateHandler = CreateHandler,
    };
}
