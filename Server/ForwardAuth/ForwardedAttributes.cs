using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Server.Http;

namespace Throttle.Server.ForwardAuth;

/// <summary>
/// Reads the attributes of the request that a proxy has received. A caller that is not a trusted proxy is treated as the client itself.
/// </summary>
/// <remarks>
/// A proxy writes either <c>X-Forwarded-…</c> or <c>X-Original-…</c>, and passes on the client's own headers under the other names. If both
/// exist and differ, one of them comes from the client, and the request is refused. A request is also refused if its path is
/// malformed, or if it depends on a malformed <c>Forwarded</c>. <c>Forwarded</c> and <c>X-Forwarded-…</c> are not compared, because a
/// client behind its own proxy may send either; <see cref="ProxyFields"/> selects one.
/// </remarks>
internal static class ForwardedAttributes
{
    /// <summary>Returns the attributes for each reading of the path: usually one set, and never none.</summary>
    public static Attributes[] Of(HttpContext context, ForwardAuthQuery query, TrustedProxies proxies, RuleSet rules)
    {
        var headers = context.Request.Headers;
        var all = new List<(string Name, string Value)>(query.Attributes)
        {
            (AttributeNames.Ip, RequestAttributes.ClientOf(context, proxies, query.ProxyFields)),
        };
        string[] paths = [];
        if (proxies.IsTrusted(context.Connection.RemoteIpAddress))
        {
            paths = PathsOf(headers, query);
            AddForwarded(all, headers, query);
        }
        else
        {
            Add(all, AttributeNames.Method, NormalForm.MethodOf(context.Request.Method));
            Add(all, AttributeNames.Host, RequestAttributes.HostOf(context.Request));
            Add(all, AttributeNames.Path, NormalForm.PathOf(context.Request.Path));
            Add(all, AttributeNames.Proto, context.Request.Scheme);
        }

        foreach (var (header, name) in query.Headers)
        {
            RequestAttributes.AddHeader(all, headers, header, name);
            if (header.Equals("Content-Type", StringComparison.OrdinalIgnoreCase))
            {
                Add(all, name, ForwardedContentType.Of(context));
            }
        }

        LoggedHeaders.Add(all, headers, rules);
        return WithEachPath(all, paths, query, headers);
    }

    private static Attributes[] WithEachPath(
        List<(string Name, string Value)> all, string[] paths, ForwardAuthQuery query, IHeaderDictionary headers)
    {
        try
        {
            if (paths.Length == 0)
            {
                return [Make(all, query, headers)];
            }

            return Array.ConvertAll(paths, path => Make([(AttributeNames.Path, path), .. all], query, headers));
        }
        catch (BadHttpRequestException e)
        {
            throw new ApiProblemException(ApiProblem.TooLong(e));
        }
    }

    private static Attributes Make(List<(string Name, string Value)> all, ForwardAuthQuery query, IHeaderDictionary headers)
    {
        var attributes = RequestAttributes.Make(all, query.Ignored);
        var spellings = query.Spellings;
        List<(string Name, string Value)>? aliases = null;
        if (spellings.HasFlag(OtherSpellings.Aliases))
        {
            foreach (var (header, name) in query.Headers)
            {
                spellings |= HeaderLines.AddTo(ref aliases, attributes, headers, header, name);
            }
        }

        return RequestReader.ForAnyBackend(attributes, spellings, query.Credentials, aliases);
    }

    private static void AddForwarded(List<(string Name, string Value)> all, IHeaderDictionary headers, ForwardAuthQuery query)
    {
        var url = Uri.TryCreate(Only(headers, "X-Original-URL"), UriKind.Absolute, out var parsed) && parsed.Scheme is "http" or "https" ? parsed : null;
        Add(all, AttributeNames.Method, Agreed(
            "method", ("X-Forwarded-Method", MethodOf(headers, "X-Forwarded-Method")), ("X-Original-Method", MethodOf(headers, "X-Original-Method"))));
        var isForwarded = TrustedProxies.ReadsForwarded(headers, query.ProxyFields);
        var nearest = isForwarded
            ? LastElement(headers["Forwarded"])
            : new(null, Last(headers["X-Forwarded-Host"]), Last(headers["X-Forwarded-Proto"]));
        Add(all, AttributeNames.Host, Agreed(
            "host",
            (isForwarded ? "Forwarded" : "X-Forwarded-Host", NormalForm.HostOf(nearest.Host)),
            ("X-Original-URL", NormalForm.HostOf(url?.Authority))));
        Add(all, AttributeNames.Proto, Agreed(
            "proto",
            (isForwarded ? "Forwarded" : "X-Forwarded-Proto", nearest.Proto?.ToLowerInvariant()),
            ("X-Original-URL", url?.Scheme)));
    }

    /// <summary>Returns the last element of <c>Forwarded</c>, which the nearest proxy wrote.</summary>
    private static ForwardedElement LastElement(StringValues lines)
    {
        var line = lines.LastOrDefault(line => !string.IsNullOrEmpty(line)) ?? "";
        return ForwardedElement.TryParse(line.AsSpan(ForwardedElement.LastComma(line) + 1), out var last)
            ? last
            : throw new ApiProblemException(ApiProblem.InvalidField("Forwarded", line, "the form of RFC 7239, such as for=192.0.2.1;host=example.com;proto=https"));
    }

    private static string[] PathsOf(IHeaderDictionary headers, ForwardAuthQuery query)
    {
        string[] paths = [];
        (string Header, string? Path) previous = ("", null);
        foreach (var header in (ReadOnlySpan<string>)["X-Forwarded-Uri", "X-Original-URI", "X-Original-URL"])
        {
            var readings = ForwardedPath.ReadingsOf(header, Only(headers, header), query.SlashReading, query.Spellings);
            if (readings.Length > 0)
            {
                previous = (header, Agreed("path", previous, (header, readings[0])));
                paths = paths.Length == 0 ? readings : [.. paths.Union(readings, StringComparer.Ordinal)];
            }
        }

        return paths;
    }

    private static string? MethodOf(IHeaderDictionary headers, string name) => Only(headers, name) is not { } method
        ? null
        : NormalForm.MethodOf(method) ?? throw new ApiProblemException(ApiProblem.InvalidField(name, method, "a method such as GET, of letters, digits and !#$%&'*+-.^_`|~"));

    /// <summary>Returns the last item of a list, which the nearest proxy wrote.</summary>
    private static string? Last(StringValues list)
    {
        var text = list.ToString();
        var last = text[(text.LastIndexOf(',') + 1)..].Trim();
        return last.Length == 0 ? null : last;
    }

    /// <summary>Returns the value of a header that may occur only once; null if it is missing or empty.</summary>
    private static string? Only(IHeaderDictionary headers, string name) => headers[name] switch
    {
        { Count: 0 } or [null or ""] => null,
        [var only] => only,
        _ => throw new ApiProblemException(new ApiProblem(400, "ambiguous-header", $"{name} occurs more than once; configure the proxy to replace it.")
        {
            Field = name,
        }),
    };

    /// <summary>Returns the common value of several headers. Different values are an error.</summary>
    private static string? Agreed(string what, params ReadOnlySpan<(string Header, string? Value)> sources)
    {
        (string Header, string Value)? first = null;
        foreach (var (header, value) in sources)
        {
            if (value is not null && first is { } before && !string.Equals(before.Value, value, StringComparison.Ordinal))
            {
                throw new ApiProblemException(new ApiProblem(
                    400, "ambiguous-header",
                    $"{before.Header} and {header} differ in the {what}, '{ApiProblem.Shorten(before.Value)}' and '{ApiProblem.Shorten(value)}'; configure the proxy to write both, or to remove the one that it does not write.")
                {
                    Field = header,
                });
            }

            first ??= value is null ? null : (header, value);
        }

        return first?.Value;
    }

    private static void Add(List<(string Name, string Value)> all, string name, string? value)
    {
        if (value is not null)
        {
            all.Add((name, value));
        }
    }
}
