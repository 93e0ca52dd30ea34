using System.Text.Json;

namespace Throttle.Server.Replay;

/// <summary>Describes a log with named fields. The rows of CSV and W3C logs are read as such objects, too; see <see cref="LogTable"/>.</summary>
/// <param name="Name">The name of the format.</param>
/// <param name="TimeFields">The fields with the time, for messages.</param>
internal sealed record JsonLog(string Name, string TimeFields)
{
    public static JsonLog Csv { get; } = new("csv", "a column such as timestamp or time") { FieldOf = ColumnNames.Find };

    /// <summary>CloudFront has its own name in <c>cs(Host)</c>. It writes the same fields as JSON, too.</summary>
    public static JsonLog W3c { get; } = new("w3c", "date and time")
    {
        Marks = ["cs-method", "cs-uri-stem", "c-ip"],
        Fields = Map("host=x-host-header"),
        FieldOf = ColumnNames.Find,
    };

    /// <summary>The logs that are recognized by a line. The one that accepts any object with a time comes last.</summary>
    public static IReadOnlyList<JsonLog> All { get; } =
    [
        new(ReplayFormats.Cloudflare, "EdgeStartTimestamp") { FieldOf = LogNames.Cloudflare },
        new("caddy", "ts")
        {
            Marks = ["request.uri"],
            Fields = Map("at=ts ip=request.client_ip ip=request.remote_ip ip:port=request.remote_addr "
                + "host=request.host method=request.method path=request.uri user=user_id status=status bytes=size"),
            Headers = "request.headers",
            FieldOf = AsText,

            // Caddy logs a failed request twice: as an error, and as an access.
            IsMessage = line => line.TryGetProperty("logger", out var logger)
                ? !logger.ToString().StartsWith("http.log.access", StringComparison.Ordinal)
                : IsMessageWithout(line, "request"),
        },
        new("traefik-json", "StartUTC or time")
        {
            Marks = ["RequestMethod", "RequestPath"],
            Fields = Map("at=StartUTC at=StartLocal at=time ip:port=ClientAddr host=RequestHost method=RequestMethod "
                + "path=RequestPath user=ClientUsername status=DownstreamStatus bytes=DownstreamContentSize"),
            FieldOf = name => name is "ClientHost" ? new(PartKind.ForwardedFor, name)
                : name.StartsWith("request_", StringComparison.Ordinal) ? LogField.OfHeader(name["request_".Length..])
                : AsText(name),
            IsMessage = line => IsMessageWithout(line, "RequestMethod") && IsMessageWithout(line, "RequestPath"),
        },
        new("envoy-json", "start_time")
        {
            Marks = ["response_flags", "downstream_remote_address", "upstream_cluster"],
            Fields = Map("ip=downstream_remote_address path=x-envoy-origin-path"),
            FieldOf = ColumnNames.Find,
        },
        new("google", "timestamp")
        {
            Marks = ["httpRequest.requestUrl"],
            Fields = Map("at=timestamp ip=httpRequest.remoteIp method=httpRequest.requestMethod path=httpRequest.requestUrl status=httpRequest.status "
                + "bytes=httpRequest.responseSize referer=httpRequest.referer agent=httpRequest.userAgent"),
            FieldOf = AsText,
        },
        new("azure", "timeStamp or time")
        {
            Marks = ["properties.requestUri"],
            Fields = Map("at=timeStamp at=time ip=properties.clientIP ip=properties.clientIp host=properties.originalHost host=properties.host method=properties.httpMethod "
                + "path=properties.originalRequestUriWithArgs path=properties.requestUri status=properties.httpStatus status=properties.httpStatusCode "
                + "bytes=properties.sentBytes bytes=properties.responseBytes agent=properties.userAgent"),
            FieldOf = AsText,
        },
        W3c,
        new(ReplayFormats.NginxJson, "time_iso8601, time_local or msec") { FieldOf = LogNames.Nginx },
    ];

    /// <summary>A line must have one of these fields to be recognized as this log; none if its time is enough.</summary>
    public IReadOnlyList<string> Marks { get; init; } = [];

    /// <summary>Fields by their path, in the order in which they count.</summary>
    public IReadOnlyList<(string Name, LogField Field)> Fields { get; init; } = [];

    /// <summary>The use of each other field at the top; null to read none of them.</summary>
    public Func<string, LogField?>? FieldOf { get; init; }

    /// <summary>The path of the object with the request's headers, or null.</summary>
    public string? Headers { get; init; }

    /// <summary>Whether a line is one of the program's own messages, which share a file with its access log.</summary>
    public Func<JsonElement, bool>? IsMessage { get; init; }

    private static LogField? AsText(string name) => new LogField(PartKind.Text, name);

    private static bool IsMessageWithout(JsonElement line, string field) => line.TryGetProperty("level", out _) && !line.TryGetProperty(field, out _);

    private static (string Name, LogField Field)[] Map(string pairs) =>
        [.. pairs.Split(' ').Select(pair => pair.Split('=')).Select(pair => (pair[1], pair[0] switch
        {
            "at" => new(PartKind.At, ""),
            "ip:port" => LogField.ClientWithPort,
            var attribute => LogField.For(attribute),
        }))];
}
