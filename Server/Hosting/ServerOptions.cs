using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Budgets;

namespace Throttle.Server.Hosting;

/// <summary>The options of every server, with any engine. The defaults start a server for this machine with sample rules.</summary>
public sealed class ServerOptions : IValidatableObject
{
    /// <summary>The tokens that a header can carry, in words that follow "use".</summary>
    public const string TokenRange = "1 to 1000 visible ASCII characters without spaces";

    /// <summary>The addresses of the HTTP server.</summary>
    [Option("--urls", "URL", "The addresses of the HTTP server. Port 0 chooses a free port.", Alias = "-u", Range = "http addresses without a path, such as http://127.0.0.1:8080")]
    public IReadOnlyList<string> Urls { get; set; } = ["http://127.0.0.1:8080"];

    /// <summary>The rule file; null for sample rules.</summary>
    [Option("--rules", "FILE", "The rule file. It provides the first rules of a server or cluster that has none yet.", Alias = "-r", Range = "the path of a rule file", Default = "sample rules")]
    public string? Rules { get; set; }

    /// <summary>Whether the server follows and updates the rule file; null for the engine's default.</summary>
    [Option(
        "--watch",
        "true|false",
        "Follow the rule file: the server applies edits of the file, and writes edits made over the API to it. Without this option, the server reads the file again only on SIGHUP.",
        Implied = "true",
        Range = "true or false",
        Default = "true; false in a cluster")]
    public bool? Watch { get; set; }

    /// <summary>Whether the rule file is the only source of the rules.</summary>
    [Option("--rules-read-only", "true|false", "Follow the rule file, never write it, and refuse edits of rules over the API. For rules from Git or a ConfigMap; use it on every silo.")]
    public bool RulesReadOnly { get; set; }

    /// <summary>
    /// The token that edits and resets must carry. If it is null, the server needs no token while it listens only on loopback addresses,
    /// and generates one otherwise.
    /// </summary>
    [Option(
        "--admin-token",
        "TOKEN",
        "The token that edits and resets need. Without this option, the server generates and prints a token, unless only this machine can reach the server. Prefer THROTTLE_ADMIN_TOKEN or a file, because lists of processes show the command line.",
        Range = TokenRange,
        IsSecret = true)]
    [MinLength(1)]
    [RegularExpression("[!-~]{1,1000}")]
    public string? AdminToken { get; set; }

    /// <summary>The path of a file with the admin token; null for none.</summary>
    [Option("--admin-token-file", "FILE", "A file that contains the admin token. The server follows it.", Range = "the path of a file that holds the token")]
    public string? AdminTokenFile { get; set; }

    /// <summary>The path of a file with further tokens; null for none.</summary>
    [Option(
        "--tokens",
        "FILE",
        "A file with tokens that allow only some operations, or only some rules. 'throttle tokens' writes it. The server follows it.",
        Range = "the path of a file that 'throttle tokens create' has written")]
    public string? Tokens { get; set; }

    /// <summary>Whether a caller needs a token to take permits.</summary>
    [Option(
        "--ask-needs-token",
        "true|false",
        "Give permits only to callers that have a token with the scope ask. By default, everybody who reaches the server gets them.",
        Implied = "true")]
    public bool AskNeedsToken { get; set; }

    /// <summary>The path of a PEM file with the certificate for encrypted connections; null for none.</summary>
    [Option(
        "--certificate",
        "FILE",
        "The certificate for addresses with https, and for --redis-tls and --grpc-tls. The server reads it again after it has changed.",
        Range = "the path of a PEM file with the certificate, and with its chain if it has one")]
    public string? Certificate { get; set; }

    /// <summary>The path of a PEM file with the key of the certificate; null if the certificate's file contains it.</summary>
    [Option("--certificate-key", "FILE", "The private key of the certificate, unless it is in the same file.", Range = "the path of a PEM file with a key that has no password")]
    public string? CertificateKey { get; set; }

    /// <summary>The path of a PEM file with the authorities whose clients are accepted; null if clients need no certificate.</summary>
    [Option("--client-ca", "FILE", "Accept only clients that have a certificate of one of these authorities.", Range = "the path of a PEM file with certificates")]
    public string? ClientCa { get; set; }

    /// <summary>The start of a virtual clock, which only moves on request; null for the machine's clock.</summary>
    [Option(
        "--virtual-clock",
        "START",
        "Use a virtual clock, which starts at this time and stands still until POST /v1/clock moves it.",
        Implied = "now",
        Range = "now, an ISO time such as 2026-01-01T00:00:00Z, or seconds since 1970, in the years 1 to 9999")]
    public DateTimeOffset? VirtualClock { get; set; }

    /// <summary>The answer to requests that match no rule.</summary>
    [Option("--unmatched", "allow|warn|refuse", "The answer to requests that match no rule. With 'warn' the server allows them, and logs a warning at most once a minute.")]
    public UnmatchedRequests Unmatched { get; set; }

    /// <summary>
    /// The most buckets in the memory of this server; null for the engine's default. For the share of a single rule, see
    /// <see cref="Core.Local.LocalThrottleOptions.MaxBuckets"/>.
    /// </summary>
    [Option(
        "--max-buckets",
        "N",
        "The most buckets that the server keeps in memory. If there is no room for a new bucket, the rule's on-error decides. Each rule leaves room for the others.",
        Default = "as many as fit into half of the memory; without a store, at most 10000000")]
    [Range(typeof(long), "1", "9223372036854775807")]
    public long? MaxBuckets { get; set; }

    /// <summary>The most keys to remember for the list of the keys with the most decisions; 0 to remember no recent decisions at all.</summary>
    [Option(
        "--top-keys",
        "N",
        "The most keys that the server remembers to show who is allowed and refused most. The rules share them. More keys make the counts more exact. With 0, the server does not keep recent decisions, and /v1/live, /v1/series, /v1/tail and /v1/top do not exist.")]
    [Range(0, 10_000_000)]
    public int TopKeys { get; set; } = Core.Usage.MonitorDemand.DefaultKeys;

    /// <summary>The most open connections to the HTTP server.</summary>
    [Option("--max-connections", "N", "The most open connections to the HTTP server. Any further connection gets the status 503, and is closed.")]
    [Range(1, 1_000_000)]
    public int MaxConnections { get; set; } = MemoryBudget.Clients;

    /// <summary>The most HTTP requests at once.</summary>
    [Option(
        "--max-requests",
        "N",
        "The most HTTP requests that the server handles at once, including those that wait for permits. Any further request gets the status 503. Health checks and metrics are always answered.")]
    [Range(1, 1_000_000)]
    public int MaxRequests { get; set; } = MemoryBudget.Clients;

    /// <summary>The most bytes in the bodies of all HTTP requests at once.</summary>
    [Option(
        "--max-body-memory",
        "BYTES",
        "The most bytes in the bodies of all HTTP requests that the server handles at once. Any further request with a body gets the status 503.")]
    [Range(typeof(long), "16777216", "9223372036854775807")]
    public long MaxBodyMemory { get; set; } = Math.Clamp(MemoryBudget.ForTable, 16 << 20, 256 << 20);

    /// <summary>The longest time that a stop may take. Unless it is set, a silo adds time for the buckets that it has.</summary>
    [Option("--drain-timeout", "DURATION", "The longest time that a stop may take. Requests in flight get two thirds of it, and the handover of buckets gets the rest. Unless this is set, a silo adds 1s for every 2,000 buckets.")]
    [Range(typeof(TimeSpan), "0:00:00", "1.00:00:00")]
    public TimeSpan DrainTimeout
    {
        get => ChosenDrainTimeout ?? TimeSpan.FromSeconds(30);
        set => ChosenDrainTimeout = value;
    }

    /// <summary>The <see cref="DrainTimeout"/> if it was set.</summary>
    internal TimeSpan? ChosenDrainTimeout { get; private set; }

    /// <summary>The clock of the wait for requests at a stop. Only tests replace it.</summary>
    internal TimeProvider DrainClock { get; set; } = TimeProvider.System;

    /// <summary>The time for which a stopping server still accepts requests.</summary>
    [Option("--drain-delay", "DURATION", "A stopping server reports that it is not ready, but still accepts requests for this long. Load balancers need this time to notice.")]
    [Range(typeof(TimeSpan), "0:00:00", "1:00:00")]
    public TimeSpan DrainDelay { get; set; }

    /// <summary>Log levels.</summary>
    [Option(
        "--log",
        "[CATEGORY=]LEVEL",
        "The lowest level that is logged to standard error, for all categories or for one. It overrides .NET's section Logging.",
        Range = "Trace, Debug, Information, Warning, Error, Critical or None, optionally after a category, such as Throttle=Debug",
        Default = "Warning Throttle=Information")]
    public IReadOnlyList<string> Log { get; set; } = [];

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Urls.Count == 0)
        {
            yield return new("{Urls} is empty; give at least one address such as http://127.0.0.1:8080.");
        }

        foreach (var fault in NodeAddresses.FaultsOf(Urls))
        {
            yield return new($"{{Urls}} has {fault}");
        }

        if (RulesReadOnly && (Rules is null || Watch == false))
        {
            yield return new(Rules is null ? "{RulesReadOnly} needs a rule file; add {Rules}." : "{RulesReadOnly} always follows the file, but {Watch} is false; use one of them.");
        }

        if (AdminToken is not null && AdminTokenFile is not null)
        {
            yield return new("{AdminToken} and {AdminTokenFile} are both given, but there is only one token; use one of them.");
        }

        if (!Log.All(entry => Enum.GetNames<LogLevel>().Contains(LogLevels.Split(entry).Level, StringComparer.OrdinalIgnoreCase)))
        {
            yield return new(null, [nameof(Log)]);
        }
    }
}
