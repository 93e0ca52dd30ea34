using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Endpoints;
using Throttle.AspNetCore.Pipelines;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the other paths, methods, routes and headers by which a request would reach its handler.</summary>
internal static class RequestAliases
{
    private const string Credentials = "authorization";

    // A server takes 256 aliases.
    private const int MostAliases = 200;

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
                AddPath(aliases = [], request.PathBase.Add(request.Path));
            }

            return With(attributes, OtherSpellings.None, aliases);
        }

        var claimedLength = path is null || options.TrustsForwardedPrefix ? 0 : ClaimedBase.LengthOf(request);
        var spellings = path is null ? OtherSpellings.None : AddPaths(ref aliases, request, path, form, options.PathBases, claimedLength);
        for (var i = 0; i < options.Headers.Count; i++)
        {
            spellings |= HeaderLines.AddTo(ref aliases, attributes, request.Headers, options.Headers[i]);
        }

        AddOthers(ref aliases, attributes, form);
        if (claimedLength > 0)
        {
            var sent = request.PathBase.Add(request.Path).Value![claimedLength..];
            (aliases ??= []).Add((AttributeNames.Path, NormalForm.PathOf(new(sent))));
            spellings |= OtherSpellings.ClaimedBase;
        }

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

    /// <summary>The first alias is the path for keys. It has the client's case, which the parameters of a pattern keep.</summary>
    /// <returns>The spellings that these paths have.</returns>
    private static OtherSpellings AddPaths(
        ref List<(string Name, string Value)>? aliases,
        HttpRequest request,
        string path,
        EndpointForm? form,
        PathBases bases,
        int claimedLength)
    {
        var mayHaveParameters = path.Contains(';', StringComparison.Ordinal) && form?.MayForward != false;
        var spellings = mayHaveParameters ? OtherSpellings.Parameters : OtherSpellings.None;
        var plain = form?.PlainPathOf(request) ?? request.Path;
        var longPath = form?.FindLongPath(request);
        if (plain.Value == path && longPath is null && !mayHaveParameters && !HasBases(request, bases))
        {
            return spellings;
        }

        aliases ??= [];
        spellings |= AddWithBases(aliases, request, plain, bases, claimedLength);
        foreach (var other in (ReadOnlySpan<PathString>)[longPath ?? plain, request.Path])
        {
            if (other.Value != plain.Value)
            {
                AddWithBases(aliases, request, other, bases, claimedLength);
            }
        }

        return spellings;
    }

    private static bool HasBases(HttpRequest request, PathBases bases) => request.PathBase.HasValue || bases != PathBases.None;

    /// <returns><see cref="OtherSpellings.FixedBase"/> if the first of these paths has the prefix of a <c>UsePathBase</c>.</returns>
    private static OtherSpellings AddWithBases(
        List<(string Name, string Value)> aliases, HttpRequest request, PathString path, PathBases bases, int claimedLength)
    {
        if (!HasBases(request, bases))
        {
            AddPath(aliases, path);
            return OtherSpellings.None;
        }

        var paths = bases.PathsOf(request.HttpContext, path, claimedLength);
        foreach (var based in paths.List())
        {
            AddPath(aliases, based);
        }

        AddPath(aliases, request.PathBase.Add(path));
        return paths.HasOwnBase ? OtherSpellings.FixedBase : OtherSpellings.None;
    }

    private static void AddPath(List<(string Name, string Value)> aliases, PathString path)
    {
        var alias = (AttributeNames.Path, NormalForm.PathOf(path));
        if (aliases.Count < MostAliases && !aliases.Contains(alias))
        {
            aliases.Add(alias);
        }
    }
}
