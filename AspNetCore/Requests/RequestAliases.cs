using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Endpoints;
using Throttle.AspNetCore.Pipelines;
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
        var hasBases = !options.ExactSpellings && (request.PathBase.HasValue || options.PathBases != PathBases.None);
        if (!hasBases)
        {
            if (plain.Value != path)
            {
                AddPath(aliases ??= [], request.PathBase.Add(plain));
            }

            return OtherSpellings.None;
        }

        var paths = options.PathBases.PathsOf(request.HttpContext, plain);
        AddPaths(aliases ??= [], paths);
        AddPath(aliases, request.PathBase.Add(plain));
        if (plain.Value != request.Path.Value)
        {
            AddPaths(aliases, options.PathBases.PathsOf(request.HttpContext, request.Path));
        }

        return paths.HasOwnBase ? OtherSpellings.FixedBase : OtherSpellings.None;
    }

    private static void AddPaths(List<(string Name, string Value)> aliases, BasedPaths paths)
    {
        foreach (var path in paths.List())
        {
            AddPath(aliases, path);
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
