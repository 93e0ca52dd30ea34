using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.RegularExpressions;
using Throttle.Core.Text;

namespace Throttle.Server.Replay;

/// <summary>Text logs with optional fields, which a pattern of nginx cannot describe. Groups are named as in <see cref="ColumnNames"/>.</summary>
/// <remarks>Every search for the end of a field is atomic, so the time for a line grows only with its length.</remarks>
internal sealed partial class RegexFormat(string name, Regex regex, RequestForm form) : IReplayFormat
{
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace;

    /// <summary>The group with the fields that the format does not describe.</summary>
    private const string Unnamed = "unnamed";

    private readonly (string Group, LogField Field)[] _fields =
        [.. regex.GetGroupNames().Skip(1).Except([Unnamed]).Select(group => (group, ColumnNames.Find(group)!.Value))];

    /// <inheritdoc/>
    public string Name => name;

    /// <summary>Whether values have nginx's escapes, such as <c>\x22</c> for a quote.</summary>
    private bool HasEscapes { get; init; }

    public static RegexFormat[] All(RequestForm form) =>
    [
        new("envoy", Envoy(), form),
        new("haproxy", HaProxy(), form),
        new("elb", Elb(), form),
        new("s3", S3(), form),
        new("apisix", Apisix(), form) { HasEscapes = true },
        new("nginx-proxy-manager", NginxProxyManager(), form) { HasEscapes = true },
    ];

    /// <inheritdoc/>
    public bool TryReadInstant(ReadOnlySpan<byte> line, out long at, [NotNullWhen(false)] out string? fault)
    {
        var request = new RecordedRequest(form);
        fault = Fill(request, line);
        at = request.At ?? 0;
        return fault is null;
    }

    /// <inheritdoc/>
    public ReplayEntry Read(ReadOnlySpan<byte> line)
    {
        var request = new RecordedRequest(form);
        return Fill(request, line) is { } fault ? throw new FormatException(fault) : request.ToEntry(isCutOff: false);
    }

    private string? Fill(RecordedRequest request, ReadOnlySpan<byte> line)
    {
        if (regex.Match(SavedText.DecodePiece(line)) is not { Success: true } match)
        {
            return $"the line does not have the fields of the format {name}";
        }

        foreach (var (group, field) in _fields)
        {
            if (!request.TryAdd(field, Unescape(match.Groups[group].Value), out var fault))
            {
                return fault;
            }
        }

        request.AddUnnamed(match.Groups[Unnamed].Value);
        return request.At is null ? "the line has no time" : null;
    }

    private string Unescape(string value) =>
        HasEscapes && value.Contains('\\', StringComparison.Ordinal) ? LineText.Unescape(Encoding.UTF8.GetBytes(value)) : value;

    /// <summary>Envoy's default format. Istio adds details after the flags, and addresses at the end.</summary>
    [GeneratedRegex(
        """
        ^\[(?<time>[^\]]+)\]\ "(?>(?<request>.*?)"\ (?<status>\d+)\ )(?>.*?\ \d+\ (?<bytes>\d+)\ [\d-]+\ [\d-]+\ ")
        (?>(?<x_forwarded_for>.*?)"\ ")(?>(?<agent>.*?)"\ ")(?>.*?"\ ")(?<host>[^"]*)"\ "[^"]*"
        (\ \S+\ \S+\ \S+\ (?<ip>[\d\[]\S*|[a-fA-F\d]*:\S*):\d+)?
        """,
        Options,
        Timeout.Infinite)]
    private static partial Regex Envoy();

    /// <summary>HAProxy's <c>option httplog</c>. Captured headers stand before the request, whose end is cut off if it is long.</summary>
    [GeneratedRegex(
        """
        ^(?>(?<ip>\S+):\d+\ )\[(?<time>[^\]]+)\]\ (?<frontend>\S+)\ (?<backend>[^/\s]+)/\S+\ [\d/+-]+\ (?<status>-?\d+)\ \+?(?<bytes>\d+)
        \ (?<unnamed>[^"]*)"(?<request>[^"]*)
        """,
        Options,
        Timeout.Infinite)]
    private static partial Regex HaProxy();

    /// <summary>An AWS Classic Load Balancer.</summary>
    [GeneratedRegex(
        """
        ^(?<time>\d{4}-\S+)\ \S+\ (?>(?<ip>\S+):\d+\ )\S+(\ [\d.-]+){3}\ (?<status>[\d-]+)\ [\d-]+\ \d+\ (?<bytes>\d+)\ "(?>(?<request>.*?)"(\ |$))("(?<agent>.*)")?
        """,
        Options,
        Timeout.Infinite)]
    private static partial Regex Elb();

    /// <summary>The server access log of Amazon S3.</summary>
    [GeneratedRegex(
        """
        ^\S+\ (?<bucket>\S+)\ \[(?<time>[^\]]+)\]\ (?<ip>\S+)\ (?<user>\S+)\ \S+\ (?<operation>[A-Z]\S*)\ \S+\ (?>("(?<request>.*?)"|-)\ (?<status>[\d-]+)\ )
        \S+\ (?<bytes>[\d-]+)(\ \S+){3}\ ("(?<referer>[^"]*)"|-)\ ("(?<agent>[^"]*)"|-)
        """,
        Options,
        Timeout.Infinite)]
    private static partial Regex S3();

    /// <summary>The default of Apache APISIX. After a retry, the fields of the upstream are lists with blanks.</summary>
    [GeneratedRegex(
        """
        ^(?<ip>\S+)\ -\ (?>(?<user>.*?)\ \[)(?<time>[^\]]+)\]\ (?<host>[^"]*)\ "(?<request>[^"]*)"\ (?<status>\d+)\ (?<bytes>\d+)
        \ (?<request_time>[\d.]+)\ "(?<referer>[^"]*)"\ "(?<agent>[^"]*)"\ [^"]+("\w*://[^"]*")?(?<unnamed>.*)
        """,
        Options,
        Timeout.Infinite)]
    private static partial Regex Apisix();

    /// <summary>Both formats of Nginx Proxy Manager. Only <c>proxy</c> has the upstream's name and its list of statuses.</summary>
    [GeneratedRegex(
        """
        ^\[(?<time>[^\]]+)\](?>[^"]*?\ (?<status>\d{3})\ -\ (?<method>\S+)\ (?<scheme>\S+)\ (?<host>\S*)\ ")(?<path>[^"]*)"
        \ \[Client\ (?<ip>[^\]]+)\]\ \[Length\ (?<bytes>\d+)\]\ \[Gzip\ [^\]]*\](\ \[Sent-to\ (?<server>[^"]*)\])?
        \ "(?<agent>[^"]*)"\ "(?<referer>[^"]*)"(?<unnamed>.*)
        """,
        Options,
        Timeout.Infinite)]
    private static partial Regex NginxProxyManager();
}
