using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Server.ForwardAuth;
using Throttle.Server.Http;

namespace Throttle.Tests.Fuzz.Targets;

/// <summary>
/// The query and the headers of a proxy that asks for forward auth. The first line is the query, and each further line a header. A request
/// is refused, or has attributes in their normal form, so that no other spelling has another bucket.
/// </summary>
internal sealed class HeadersTarget() : FuzzTarget("headers", "the query and the headers of /v1/forward-auth")
{
    public override IReadOnlyList<string> Words { get; } =
    [
        "\n", "&", "=", "%2F", "%5C", "%00", "%25", "%C0%AF", "%FF", "/", "//", "/../", "/./", "?", "#", "\\", ";", ",", "\"", "\\\"", "[", "]", ":80", ".", "192.0.2.1", "[::1]", "::ffff:192.0.2.1", "fe80::1%eth0",
        "xn--bcher-kva.example", "bücher.example", "EXAMPLE.com.", "for=", "host=", "proto=https", "unknown", "_hidden",
        "rule=a", "refuse=403", "encoded-slash=split", "encoded-slash=keep", "path-case=ignore", "last-slash=ignore", "proxy-fields=forwarded", "legacy-fields=seconds", "header=X-Key:key", "attribute=plan:pro",
        "\nX-Forwarded-For: ", "\nX-Forwarded-Host: ", "\nX-Forwarded-Proto: ", "\nX-Forwarded-Method: ", "\nX-Forwarded-Uri: ", "\nX-Original-URL: ", "\nX-Original-URI: ", "\nX-Original-Method: ",
        "\nForwarded: ", "\nX-Key: ", "http://", "https://",
    ];

    protected override bool Read(byte[] input)
    {
        var lines = Encoding.UTF8.GetString(input).Split('\n');
        var context = new DefaultHttpContext();
        context.Connection.RemoteIpAddress = IPAddress.Loopback;
        context.Request.Query = new QueryCollection(QueryHelpers.ParseQuery(lines[0]));
        foreach (var line in lines.Skip(1))
        {
            // The server has trimmed the values, and refused control characters.
            if (line.Split(':', 2) is [{ Length: > 0 } name, var value] && !value.Any(char.IsControl))
            {
                context.Request.Headers.Append(name, value.Trim());
            }
        }

        try
        {
            var query = ForwardAuthQuery.Read(context.Request.Query);
            var readings = ForwardedAttributes.Of(context, query, TrustedProxies.Loopback, RuleSet.Empty);
            foreach (var (name, value) in readings.SelectMany(reading => reading))
            {
                CheckNormal(name, value, query.Ignored);
            }

            return true;
        }
        catch (ApiProblemException e) when (e.Problem is { Status: 400, Detail.Length: > 0 })
        {
            return false;
        }
    }

    private static void CheckNormal(string name, string value, IgnoredSpelling ignored)
    {
        var again = name switch
        {
            AttributeNames.Ip => IPAddress.Parse(value).ToString(),
            AttributeNames.Method => NormalForm.MethodOf(value),
            AttributeNames.Host => NormalForm.HostOf(value),
            AttributeNames.Path => new Attributes(name, NormalForm.PathOf(new PathString(value))).Ignoring(ignored).Find(name),
            AttributeNames.Proto => value.ToLowerInvariant(),
            _ => value,
        };
        if (!string.Equals(value, again, StringComparison.Ordinal))
        {
            throw new BrokenPromiseException($"The {name} '{value}' is not in its normal form, which is '{again}'.");
        }
    }
}
