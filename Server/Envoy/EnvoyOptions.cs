using System.ComponentModel.DataAnnotations;
using Throttle.Core.Rules;
using Throttle.Server.Hosting;

namespace Throttle.Server.Envoy;

/// <summary>Options for the protocol of Envoy's ratelimit service.</summary>
public sealed class EnvoyOptions : IValidatableObject
{
    private const string UnlessSet = "Unless this is set, the limits of both readings apply.";

    private bool? _ignorePathCase;
    private bool? _ignoreLastSlash;

    /// <summary>
    /// The path of the YAML configuration: a file, or a folder with <c>*.yaml</c> and <c>*.yml</c> files. It is watched for changes. Null for none.
    /// </summary>
    [Option(
        "--envoy-config",
        "PATH",
        "The YAML configuration of Envoy's ratelimit service, for requests to /json. The server watches it for changes. Use the same configuration on all nodes of a cluster.",
        Range = "the path of a file, or of a folder with *.yaml or *.yml files")]
    public string? Config { get; set; }

    /// <summary>Whether several files may configure one domain (MERGE_DOMAIN_CONFIG).</summary>
    [Option("--envoy-merge-domains", "true|false", "Allow several files to configure one domain (MERGE_DOMAIN_CONFIG).")]
    public bool MergeDomains { get; set; }

    /// <summary>Whether every answer is OK, and hits are only counted (SHADOW_MODE).</summary>
    [Option("--envoy-shadow", "true|false", "Answer OK to every request, and only count the hits (SHADOW_MODE).")]
    public bool Shadow { get; set; }

    /// <summary>Whether all limits are quotas (QUOTA_MODE).</summary>
    [Option("--envoy-quota", "true|false", "Treat all limits as quotas: refuse a request only if it exceeds all of them (QUOTA_MODE).")]
    public bool Quota { get; set; }

    /// <summary>Whether answers have <c>responseHeadersToAdd</c> (LIMIT_RESPONSE_HEADERS_ENABLED).</summary>
    [Option("--envoy-headers", "true|false", "Add responseHeadersToAdd to the answers (LIMIT_RESPONSE_HEADERS_ENABLED).")]
    public bool Headers { get; set; }

    /// <summary>Whether answers have <c>dynamicMetadata</c> (RESPONSE_DYNAMIC_METADATA).</summary>
    [Option("--envoy-metadata", "true|false", "Add dynamicMetadata to the answers (RESPONSE_DYNAMIC_METADATA).")]
    public bool Metadata { get; set; }

    /// <summary>
    /// Whether a request that one limit refuses is not counted by the other limits (STOP_CACHE_KEY_INCREMENT_WHEN_OVERLIMIT). Otherwise
    /// each descriptor is counted separately. The service checks all buckets before it counts. If several requests compete for the last
    /// hits, other limits may therefore count a refused request.
    /// </summary>
    [Option("--envoy-all-or-none", "true|false", "Do not count a request for other limits if one limit refuses it (STOP_CACHE_KEY_INCREMENT_WHEN_OVERLIMIT).")]
    public bool AllOrNone { get; set; }

    /// <summary>Whether the hits of a request count even if they are refused, as those of a descriptor always do.</summary>
    [Option("--envoy-count-refused", "true|false", "Count the hits_addend of a request even if it is refused, for usage that Envoy reports after the response.")]
    public bool CountRefused { get; set; }

    /// <summary>Whether rules ignore the case of the entry <c>path</c>.</summary>
    [Option("--envoy-ignore-path-case", "true|false", "Whether the application ignores the case of a path. " + UnlessSet)]
    public bool IgnorePathCase { get => _ignorePathCase == true; set => _ignorePathCase = value; }

    /// <summary>Whether rules ignore a slash at the end of the entry <c>path</c>.</summary>
    [Option("--envoy-ignore-last-slash", "true|false", "Whether the application ignores a slash at the end of a path. " + UnlessSet)]
    public bool IgnoreLastSlash { get => _ignoreLastSlash == true; set => _ignoreLastSlash = value; }

    /// <summary>Whether limits count only the spelling that they name, apart from the differences that are ignored.</summary>
    [Option("--envoy-exact-spellings", "true|false", "Do not count another case, a last slash, ;parameters, or HEAD for GET.")]
    public bool ExactSpellings { get; set; }

    /// <summary>The spellings that count for a limit. The limits of a configuration have no other way to ignore a difference.</summary>
    internal OtherSpellings Spellings
    {
        get
        {
            var kept = _ignorePathCase == false ? OtherSpellings.PathCase : OtherSpellings.None;
            kept |= _ignoreLastSlash == false ? OtherSpellings.LastSlash : OtherSpellings.None;
            return ExactSpellings ? OtherSpellings.None : OtherSpellings.All & ~kept;
        }
    }

    internal IgnoredSpelling Ignored => IgnoredSpelling.Names | (IgnorePathCase ? IgnoredSpelling.PathCase : 0) | (IgnoreLastSlash ? IgnoredSpelling.LastSlash : 0);

    /// <summary>Whether a descriptor's hits may have been used already. Envoy's message does not tell, and Envoy then ignores the answer.</summary>
    internal bool CountsRefused(EnvoyDescriptor descriptor) => descriptor.HitsAddend is { } own ? own > 0 : CountRefused;

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        (string Name, bool IsOn)[] flags =
        [
            (nameof(MergeDomains), MergeDomains), (nameof(Quota), Quota), (nameof(AllOrNone), AllOrNone),
        ];
        return Config is null
            ? flags.Where(flag => flag.IsOn).Select(flag => new ValidationResult($"{{{flag.Name}}} needs {{{nameof(Config)}}}, which is missing."))
            : [];
    }
}
