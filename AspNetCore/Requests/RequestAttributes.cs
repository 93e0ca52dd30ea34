using System.Globalization;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Endpoints;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Makes attributes of requests.</summary>
public static class RequestAttributes
{
    /// <summary>Those of a request. They include those of <c>AttributesAsync</c> only after the middleware has awaited them.</summary>
    /// <exception cref="BadHttpRequestException">A value is longer than <see cref="AttributeNames.MaxValueLength"/>.</exception>
    public static Attributes Of(HttpContext context, ThrottleMiddlewareOptions options) => Of(context, options, first: [], hasOwn: true);

    /// <summary>Those of a request that was denied; null if a value is too long, so that it would get 400 with any credentials.</summary>
    internal static Attributes? OfDenied(HttpContext context, ThrottleMiddlewareOptions options)
    {
        try
        {
            try
            {
                return Of(context, options);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // The application's own code may expect a user, because only authorized requests have reached it otherwise.
                return Of(context, options, first: [], hasOwn: false);
            }
        }
        catch (BadHttpRequestException)
        {
            return null;
        }
    }

    /// <summary>Returns the attributes of a request. Those in <paramref name="first"/> replace others of the same name.</summary>
    internal static Attributes Of(
        HttpContext context, ThrottleMiddlewareOptions options, ReadOnlySpan<(string Name, string Value)> first, bool hasOwn = true)
    {
        var all = new List<(string Name, string Value)>(6 + options.Headers.Count + first.Length);
        all.AddRange(first);
        if (options.AttributesAsync is not null)
        {
            all.AddRange(AwaitedAttributes.Of(context) ?? []);
        }

        AddOwn(all, options, hasOwn ? options.Attributes?.Invoke(context) : null);
        var ownCount = all.Count;
        var request = context.Request;
        var form = EndpointForm.Of(context.GetEndpoint());
        all.Add((AttributeNames.Ip, ClientOf(context, options.Proxies, options.ProxyFields)));
        all.Add((AttributeNames.Method, NormalForm.MethodOf(request.Method) ?? request.Method));
        all.Add((AttributeNames.Path, NormalForm.PathOf(request.PathBase.Add(request.Path))));
        Add(all, AttributeNames.Host, HostOf(request));
        Add(all, AttributeNames.User, hasOwn ? options.User(context) : null);
        Add(all, AttributeNames.Route, form?.Pattern);
        foreach (var header in options.Headers)
        {
            AddHeader(all, request.Headers, header, header.ToLowerInvariant());
        }

        if (options.FindRules?.Invoke() is { } rules)
        {
            LoggedHeaders.Add(all, request.Headers, rules);
        }

        return RequestAliases.AddTo(Make(all, options.Ignored), request, form, options, ownCount);
    }

    /// <summary>Attributes of what a client sent, all values whole.</summary>
    /// <exception cref="BadHttpRequestException">A value is longer than <see cref="AttributeNames.MaxValueLength"/>.</exception>
    public static Attributes Make(List<(string Name, string Value)> all, IgnoredSpelling ignored)
    {
        foreach (var (name, value) in all)
        {
            if (value.Length > AttributeNames.MaxValueLength)
            {
                throw new BadHttpRequestException(string.Create(
                    CultureInfo.InvariantCulture, $"The attribute '{name}' has {value.Length} characters; use 0 to {AttributeNames.MaxValueLength}."));
            }
        }

        return RequestReader.AttributesOf(all, ignored);
    }

    /// <summary>The client's address as text.</summary>
    public static string ClientOf(HttpContext context, TrustedProxies proxies, ProxyFields fields) =>
        proxies.ClientOf(context.Connection.RemoteIpAddress, context.Request.Headers, fields).ToString();

    /// <summary>A header, where it is there; several values stand apart by commas.</summary>
    public static void AddHeader(List<(string Name, string Value)> all, IHeaderDictionary headers, string header, string name)
    {
        if (headers.TryGetValue(header, out var value))
        {
            all.Add((name, value.ToString()));
        }
    }

    /// <summary>The host; null where there is none. Of the header itself: the request's property throws where the encoding is faulty.</summary>
    public static string? HostOf(HttpRequest request) => NormalForm.HostOf(request.Headers.Host);

    /// <summary>Adds those of the application's own attributes that have a value.</summary>
    internal static void AddOwn(
        List<(string Name, string Value)> all, ThrottleMiddlewareOptions options, IEnumerable<(string Name, string Value)>? own)
    {
        const int MostNames = 100;
        if (own is null)
        {
            return;
        }

        foreach (var (name, value) in own)
        {
            Add(all, name ?? throw new InvalidOperationException("options.Attributes has returned an attribute without a name."), value);
            if (value is null && !options.NamesWithoutValue.ContainsKey(name) && options.NamesWithoutValue.Count < MostNames)
            {
                options.NamesWithoutValue[name] = true;
            }
        }
    }

    private static void Add(List<(string Name, string Value)> all, string name, string? value)
    {
        if (value is not null)
        {
            all.Add((name, value));
        }
    }
}
