using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>Knows the route of an endpoint, and which requests its handler cannot tell apart.</summary>
internal sealed partial class EndpointForm
{
    private static readonly ConditionalWeakTable<RouteEndpoint, EndpointForm> Known = [];

    private readonly RoutePattern _pattern;
    private readonly TypedValue[] _typed;
    private readonly TypedValue[]? _withLongVersion;

    // A rule may name a version in its short form or in its long one. Every other typed value has one right spelling.
    private readonly TypedValue[] _withoutVersion;

    // The default of each segment; null if it has none, or if the default chooses the action.
    private readonly string?[] _defaults;
    private readonly bool _hasDefaults;
    private readonly RouteLiterals _literals;
    private readonly MissingValue? _missing;
    private readonly string? _assetName;

    private EndpointForm(RouteEndpoint endpoint)
    {
        _pattern = endpoint.RoutePattern;
        Pattern = _pattern.RawText is { } text ? $"/{text.TrimStart('/')}" : null;
        Route = Pattern is null ? null : Parameter().Replace(Pattern, match => FixedValueOf(match.Groups["name"].Value) ?? match.Value);
        var free = _pattern.Parameters.Where(parameter => FixedValueOf(parameter.Name) is null);
        _typed = [.. free.Select(parameter => TypedValue.Of(endpoint, parameter)).OfType<TypedValue>()];
        var version = _pattern.Parameters.FirstOrDefault(ApiVersions.IsIn);
        _withLongVersion = version is null ? null : [new(version.Name, ApiVersions.LongFormOf), .. _typed];
        _withoutVersion = Array.FindAll(_typed, typed => typed.Name != version?.Name);
        _defaults = [.. _pattern.PathSegments.Select(DefaultOf)];
        _hasDefaults = Array.Exists(_defaults, value => value is not null);
        _literals = new(_pattern, FixedValueOf);
        OtherCase = OtherCase.Of(endpoint, FixedValueOf, _typed);
        _assetName = StaticAssetNames.FindOriginal(endpoint);
        if (_pattern.PathSegments is [.., { Parts: [RoutePatternParameterPart { IsOptional: true } last] }])
        {
            Handlers = PageHandlers.Of(endpoint, last);
            _missing = MissingValue.Of(endpoint, last, choosesHandler: Handlers is not null);
            UnusedParameter = IsUnused(endpoint, last) ? last.Name : null;
        }

        HasOwnHead = HasOwnHeadHandler(endpoint.Metadata);
        MayForward = _pattern.Parameters.Any(parameter => parameter.IsCatchAll)
            || endpoint.Metadata.Any(item => item.GetType().Namespace?.StartsWith("Yarp.", StringComparison.Ordinal) == true);
    }

    /// <summary>The pattern as it is written, with the slash that controllers leave out.</summary>
    public string? Pattern { get; }

    /// <summary>
    /// The pattern with the names of the endpoint's own area, controller and action, such as <c>/Account/Login/{id?}</c>.
    /// </summary>
    public string? Route { get; }

    /// <summary>The optional parameter at the end of the route, if it is that of an action which does not bind it.</summary>
    public string? UnusedParameter { get; }

    /// <summary>The handlers of a page whose path may name one; otherwise null.</summary>
    public PageHandlers? Handlers { get; }

    /// <summary>Spells the route's paths in another case; null if they have no such spelling.</summary>
    public OtherCase? OtherCase { get; }

    /// <summary>Whether <see cref="PlainPathOf"/> can differ from the path of a request.</summary>
    public bool HasOtherPaths => _typed.Length > 0 || _hasDefaults || _missing is not null || UnusedParameter is not null;

    /// <summary>A value whose own type has read texts, but has never written one that it reads back; null for none.</summary>
    public TypedValue? UnwrittenValue => Array.Find(_typed, static typed => typed.OwnType is { IsUnwritten: true });

    /// <summary>Whether HEAD runs another handler than GET.</summary>
    public bool HasOwnHead { get; }

    /// <summary>Whether the endpoint may pass a path on to a backend that reads it in its own way.</summary>
    public bool MayForward { get; }

    /// <summary>Returns the form of an endpoint; null if it has no route.</summary>
    public static EndpointForm? Of(Endpoint? endpoint) =>
        endpoint is RouteEndpoint route ? Known.GetValue(route, static first => new(first)) : null;

    /// <summary>
    /// Returns the value that a parameter must have for this endpoint, as the name of its action; null if it may have any.
    /// </summary>
    public string? FixedValueOf(string parameter) =>
        _pattern.RequiredValues.GetValueOrDefault(parameter) is string { Length: > 0 } value ? value : null;

    /// <summary>Returns a request's values of the parameters that may have any, and that take one segment at most.</summary>
    public IEnumerable<string?> FreeValuesOf(HttpRequest request) =>
        from parameter in _pattern.Parameters
        where !parameter.IsCatchAll && FixedValueOf(parameter.Name) is null
        let typed = Array.Find(_typed, form => form.Name == parameter.Name)
        let value = request.RouteValues[parameter.Name] as string
        select value is null || typed is null ? value : typed.Normalize(value, request);

    /// <summary>Whether a typed value of a request differs from its spelling in keys by more than its case.</summary>
    public bool HasRespelledValue(HttpRequest request)
    {
        foreach (var typed in _withoutVersion)
        {
            var written = request.RouteValues[typed.Name] as string;
            if (written is not null && !written.Equals(typed.Form(written), StringComparison.OrdinalIgnoreCase))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the segments of a rule's pattern that stand for typed values; none if it is for another route.</summary>
    public List<(string Segment, TypedValue Value)> TypedSegmentsOf(string[] segments)
    {
        var found = new List<(string Segment, TypedValue Value)>();
        var start = segments.TakeWhile(text => !text.Contains("**", StringComparison.Ordinal));
        foreach (var (segment, ofRoute) in start.Zip(_pattern.PathSegments))
        {
            var name = ofRoute.Parts is [RoutePatternParameterPart parameter] ? parameter.Name : "";
            var own = ofRoute.Parts is [RoutePatternLiteralPart literal] ? literal.Content : FixedValueOf(name);
            if (own is not null && !own.Equals(segment, StringComparison.OrdinalIgnoreCase) && !segment.AsSpan().ContainsAny('*', '{'))
            {
                return [];
            }

            if (Array.Find(_withoutVersion, form => form.Name == name) is { } typed)
            {
                found.Add((segment, typed));
            }
        }

        return found;
    }

    /// <summary>Returns the request's path with one spelling of each typed value, with defaults, and without an unused value.</summary>
    /// <param name="request">The request.</param>
    /// <param name="foldsLiterals">Whether to write the route's own text in lower case.</param>
    public PathString PlainPathOf(HttpRequest request, bool foldsLiterals)
    {
        var path = WithDefaults(IsPlain(request) ? request.Path : Respell(request, _typed));
        path = foldsLiterals ? _literals.Fold(path) : path;
        return _assetName is null ? path : StaticAssetNames.Rename(path, foldsLiterals ? _assetName.ToLowerInvariant() : _assetName);
    }

    /// <summary>Returns a plain path with the value that it lacks, from the query or a default; null if the handler gets none.</summary>
    public PathString? FindCompletedPath(PathString plain, HttpRequest request) => _missing?.AddTo(plain, request);

    /// <summary>Returns the path with a version such as <c>1.0</c>, which a rule may also name; null if the route has no version.</summary>
    public PathString? FindLongPath(HttpRequest request)
    {
        if (_withLongVersion is null || !request.Path.HasValue)
        {
            return null;
        }

        return WithDefaults(Respell(request, _withLongVersion));
    }

    private static bool IsUnused(RouteEndpoint endpoint, RoutePatternParameterPart parameter) =>
        endpoint.Metadata.GetMetadata<ControllerActionDescriptor>() is { AttributeRouteInfo: null }
        && !HandlerParameters.ReadsRoute(endpoint, parameter.Name);

    private static bool HasOwnHeadHandler(EndpointMetadataCollection metadata)
    {
        if (metadata.GetMetadata<CompiledPageActionDescriptor>() is { } page)
        {
            return page.HandlerMethods.Any(handler => HttpMethods.IsHead(handler.HttpMethod) && handler.Name is null);
        }

        var methods = metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? [];
        return methods.Any(HttpMethods.IsHead) && !methods.Any(HttpMethods.IsGet);
    }

    [GeneratedRegex(@"\{(?<name>\w+)([=:?][^{}]*)?\}", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Parameter();

    private string? DefaultOf(RoutePatternPathSegment segment)
    {
        if (segment.Parts is not [RoutePatternParameterPart { IsCatchAll: false } parameter] || FixedValueOf(parameter.Name) is not null)
        {
            return null;
        }

        var text = Convert.ToString(parameter.Default, CultureInfo.InvariantCulture);
        return string.IsNullOrEmpty(text) ? null : text;
    }

    private PathString WithDefaults(PathString path)
    {
        if (!_hasDefaults)
        {
            return path;
        }

        var written = (path.Value ?? "").TrimEnd('/');
        var missing = _defaults.Skip(written.AsSpan().Count('/')).TakeWhile(value => value is not null);
        var end = string.Concat(missing.Select(value => $"/{value}"));
        return end.Length == 0 ? path : new(written + end);
    }

    private PathString Respell(HttpRequest request, TypedValue[] forms)
    {
        var segments = request.Path.Value!.Split('/').ToList();
        for (var i = 0; i < _pattern.PathSegments.Count && i + 1 < segments.Count; i++)
        {
            segments[i + 1] = PlainSegmentOf(_pattern.PathSegments[i], request, forms) ?? segments[i + 1];
        }

        var count = HasUnusedValue(request) ? _pattern.PathSegments.Count : segments.Count;
        return new(string.Join('/', segments.Take(count)));
    }

    private bool IsPlain(HttpRequest request)
    {
        foreach (var typed in _typed)
        {
            if (request.RouteValues[typed.Name] is string written && typed.Normalize(written, request) != written)
            {
                return !request.Path.HasValue;
            }
        }

        return !HasUnusedValue(request) || !request.Path.HasValue;
    }

    private bool HasUnusedValue(HttpRequest request) =>
        UnusedParameter is null ? Handlers?.LackThatOf(request) == true : request.RouteValues[UnusedParameter] is not null;

    /// <returns>Null if the segment has no typed value.</returns>
    private static string? PlainSegmentOf(RoutePatternPathSegment segment, HttpRequest request, TypedValue[] forms)
    {
        var hasTypedValue = false;
        var texts = new List<string?>();
        foreach (var part in segment.Parts)
        {
            var name = (part as RoutePatternParameterPart)?.Name;
            var text = name is null ? (part as RoutePatternLiteralPart)?.Content : request.RouteValues[name] as string;
            var typed = Array.Find(forms, form => form.Name == name);
            hasTypedValue |= typed is not null && text is not null;

            // A separator stands before an optional value.
            var plain = text is null || typed is null ? text : typed.Normalize(text, request);
            texts.Add(part is RoutePatternSeparatorPart separator ? separator.Content : plain);
        }

        var count = texts[^1] is null ? texts.Count - 2 : texts.Count;
        return hasTypedValue ? string.Concat(texts.Take(count)) : null;
    }
}
