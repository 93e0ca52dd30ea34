using System.Collections.Frozen;

namespace Throttle.Server.Replay;

/// <summary>The attributes that the columns of CSV and W3C logs become. Case and punctuation do not count: <c>Client IP</c> is <c>client_ip</c>.</summary>
internal static class ColumnNames
{
    private static readonly FrozenDictionary<string, LogField> Known = new (LogField Field, string Names)[]
    {
        (new(PartKind.At, ""), "at timestamp timestamputc datetime msec starttime startutc edgestarttimestamp requestcreationtime"),
        (new(PartKind.RoughAt, ""), "time ts timeutc timelocal timeiso8601 timegenerated timegeneratedutc eventtime createdat"),
        (new(PartKind.Date, "date"), "date"),
        (LogField.For("ip"), "ip cip clientip ipaddress clientaddress remoteaddr remoteaddress remoteip remotehost sourceip srcip httprequestremoteip"),
        (new(PartKind.ForwardedFor, "x-forwarded-for"), "xforwardedfor httpxforwardedfor csxforwardedfor"),
        (LogField.For("host"), "host cshost httphost vhost authority clientrequesthost"),
        (LogField.For("method"), "method csmethod httpmethod requestmethod verb requestverb clientrequestmethod httprequestrequestmethod"),
        (LogField.For("path"), "path url uri csuri csuristem requesturi requesturl requestpath clientrequesturi httprequestrequesturl"),
        (new(PartKind.Line, ""), "request requestline"),
        (LogField.For("query"), "query querystring csuriquery"),
        (LogField.For("user"), "user username csusername remoteuser"),
        (LogField.For("status"), "status scstatus statuscode httpstatus responsecode elbstatuscode edgeresponsestatus httprequeststatus"),
        (LogField.For("bytes"), "bytes scbytes bytessent sentbytes bodybytessent responsesize edgeresponsebytes"),
        (LogField.For("referer"), "referer referrer csreferer csreferrer httpreferer"),
        (LogField.For("agent"), "agent useragent csuseragent httpuseragent"),
    }.SelectMany(row => row.Names.Split(' ').Select(name => KeyValuePair.Create(name, row.Field))).ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);

    /// <summary>Finds the use of a column. <c>cs(X-Api-Key)</c> becomes <c>x-api-key</c>, and an unknown column an attribute of its own name.</summary>
    public static LogField? Find(string name) =>
        name.Length == 0 ? null
        : Known.TryGetValue(name, out var field) || Known.TryGetValue(string.Concat(name.Where(char.IsLetterOrDigit)), out field) ? field
        : name is ['c', 's', '(', .. var header, ')'] ? LogField.OfHeader(header)
        : LogField.Other(name);
}
