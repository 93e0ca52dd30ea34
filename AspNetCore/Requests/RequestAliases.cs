using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Endpoints;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the other paths, methods, routes and headers by which a request would reach its handler.</summary>
internal static class RequestAliases
{
    private const string Credentials = "authorization";

    /// <summary>Returns the attributes with their <see cref="Attributes.Aliases"/>.</summary>
    /// <param name="attributes">The attributes of the request.</param>
    /// <param name="request">The request.</param>
    /// <param name="form">The form of its endpoint; null if it has none.</param>
    /// <param name="options">The options.</param>
    /// <param name="ownCount">The number of attributes at the start that the application has made. They have no aliases.</param>
    public static Attributes AddTo(
        in Attributes attributes, HttpRequest request, EndpointForm? form, ThrottleMiddlewareOptions options, int ownCount)
    {
        List<(string Name, string Value)>? aliases = null;
        var path = IsOwn(attributes, AttributeNames.Path, ownCount) ? null : attributes.Find(AttributeNames.Path);
        if (options.ExactSpellings)
        {
            // The parameters of a pattern keep the client's case.
            if (path is not null && request.Path.Value != path)
            {
                PathAliases.Add(aliases = [], request.PathBase.Add(request.Path));
            }

            return With(attributes, OtherSpellings.None, aliases);
        }

        PathAliases? paths = path is null ? null : new(request, options);
        var spellings = paths?.AddTo(ref aliases, path!, form) ?? OtherSpellings.None;
        for (var i = 0; i < options.Headers.Count; i++)
        {
            spellings |= HeaderLines.AddTo(ref aliases, attributes, request.Headers, options.Headers[i]);
        }

        AddOthers(ref aliases, attributes, form);
        spellings |= paths?.AddUnclaimed(ref aliases) ?? OtherSpellings.None;
        return With(attributes, spellings, aliases);
    }

    private static Attributes With(in Attributes attributes, OtherSpellings spellings, List<(string Name, string Value)>? aliases)
    {
        var isPlain = aliases is null && spellings == OtherSpellings.None;
        return isPlain ? attributes : attributes.WithSpellings(spellings, CollectionsMarshal.AsSpan(aliases));
    }

    private static void AddOthers(ref List<(string Name, string Value)>? aliases, in Attributes attributes, EndpointForm? form)
    {
        if (attributes.Find(AttributeNames.Method) == HttpMethods.Head && form?.HasOwnHead != true)
        {
            (aliases ??= []).Add((AttributeNames.Method, HttpMethods.Get));
        }

        if (form is not null && form.Route != form.Pattern && attributes.Find(AttributeNames.Route) == form.Pattern)
        {
            (aliases ??= []).Add((AttributeNames.Route, form.Route!));
        }

        if (attributes.Find(Credentials) is { } written && AuthScheme.FindAlias(written) is { } normal)
        {
            (aliases ??= []).Add((Credentials, normal));
        }
    }

    private static bool IsOwn(in Attributes attributes, string name, int ownCount)
    {
        for (var i = 0; i < ownCount; i++)
        {
            if (attributes[i].Name == name)
            {
                return true;
            }
        }

        return false;
    }
}
