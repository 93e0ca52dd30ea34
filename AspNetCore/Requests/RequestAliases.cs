using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Endpoints;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the other paths, methods, routes and credentials by which a request would reach its handler.</summary>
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
        var spellings = OtherSpellings.None;
        if (!IsOwn(attributes, AttributeNames.Path, ownCount))
        {
            var path = attributes.Find(AttributeNames.Path)!;
            spellings = AddPaths(ref aliases, request, path, form, options);
            var mayHaveParameters = !options.ExactSpellings && path.Contains(';', StringComparison.Ordinal) && form?.MayForward != false;
            spellings |= mayHaveParameters ? OtherSpellings.Parameters : OtherSpellings.None;
        }

        if (!options.ExactSpellings)
        {
            AddOthers(ref aliases, attributes, form);
        }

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
    /// <returns><see cref="OtherSpellings.FixedBase"/> if that path has the prefix of <c>UsePathBase</c>.</returns>
    private static OtherSpellings AddPaths(
        ref List<(string Name, string Value)>? aliases,
        HttpRequest request,
        string path,
        EndpointForm? form,
        ThrottleMiddlewareOptions options)
    {
        var plain = form is null || options.ExactSpellings ? request.Path : form.PlainPathOf(request);
        var hasBases = !options.ExactSpellings && (request.PathBase.HasValue || options.PathBases.Length > 0);
        if (plain.Value == path && !hasBases)
        {
            return OtherSpellings.None;
        }

        aliases ??= [];
        var bases = options.PathBases;
        var hasFixedBase = hasBases && bases.Length > 0 && (!request.PathBase.HasValue || bases.Contains(request.PathBase));
        if (hasFixedBase)
        {
            AddWithFirstBase(aliases, request, plain, bases);
        }

        AddPath(aliases, request.PathBase.Add(plain));
        if (hasBases)
        {
            AddBases(aliases, request, plain, bases);
        }

        if (hasBases && plain.Value != request.Path.Value)
        {
            AddBases(aliases, request, request.Path, bases);
        }

        return hasFixedBase ? OtherSpellings.FixedBase : OtherSpellings.None;
    }

    /// <summary>Adds the path with the first base, and then without any. Requests with and without a base get the same two.</summary>
    private static void AddWithFirstBase(
        List<(string Name, string Value)> aliases, HttpRequest request, PathString path, PathString[] bases)
    {
        var bare = path;
        foreach (var pathBase in request.PathBase.HasValue ? [] : bases)
        {
            // The path still has its base if UsePathBase comes later.
            if (path.StartsWithSegments(pathBase, StringComparison.OrdinalIgnoreCase, out var rest))
            {
                bare = rest;
                break;
            }
        }

        AddPath(aliases, bases[0].Add(bare));
        AddPath(aliases, bare);
    }

    private static void AddBases(List<(string Name, string Value)> aliases, HttpRequest request, PathString path, PathString[] bases)
    {
        AddPath(aliases, path);
        foreach (var pathBase in bases)
        {
            // The path still has its base if UsePathBase comes later.
            var isTaken = request.PathBase.Value?.EndsWith(pathBase.Value!, StringComparison.OrdinalIgnoreCase) == true;
            var hasBase = path.StartsWithSegments(pathBase, StringComparison.OrdinalIgnoreCase, out var rest);
            var other = hasBase && !isTaken ? rest : pathBase.Add(path);
            AddPath(aliases, other);
        }
    }

    private static void AddPath(List<(string Name, string Value)> aliases, PathString path)
    {
        var alias = (AttributeNames.Path, NormalForm.PathOf(path));
        if (!aliases.Contains(alias))
        {
            aliases.Add(alias);
        }
    }
}
