using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;
using Throttle.Server.Http;

namespace Throttle.Server.ForwardAuth;

/// <summary>The options in the query of the URL that a proxy calls.</summary>
internal sealed class ForwardAuthQuery
{
    private const string Known =
        "rule, refuse, cors, encoded-slash, path-case, last-slash, spellings, proxy-fields, legacy-fields, header, attribute";

    private OtherSpellings _stated;
    private bool _isExact;

    private ForwardAuthQuery()
    {
    }

    /// <summary>The only rule to ask; null for all matching rules.</summary>
    public string? Rule { get; private set; }

    /// <summary>The status of a refusal.</summary>
    public int RefusedStatus { get; private set; } = StatusCodes.Status429TooManyRequests;

    /// <summary>The origins whose pages may read a refusal; null for none.</summary>
    public CorsOrigins? Cors { get; private set; }

    /// <summary>The way in which the application behind the proxy reads <c>%2F</c>; null if both readings count.</summary>
    public EncodedSlash? SlashReading { get; private set; }

    /// <summary>
    /// The differences in spelling that the application behind the proxy ignores: always <see cref="IgnoredSpelling.Names"/>, and others if
    /// the query names them.
    /// </summary>
    public IgnoredSpelling Ignored { get; private set; } = IgnoredSpelling.Names;

    /// <summary>The differences in spelling that the query leaves open. The application may or may not ignore them.</summary>
    public OtherSpellings Spellings => _isExact ? OtherSpellings.None : OtherSpellings.All & ~_stated;

    /// <summary>The headers in which the proxy describes the client.</summary>
    public ProxyFields ProxyFields { get; private set; }

    /// <summary>Whether the answer also has X-RateLimit-Limit, -Remaining and -Reset, which the proxy can pass on.</summary>
    public LegacyFields LegacyFields { get; private set; }

    /// <summary>Headers that become attributes, with the names of the attributes.</summary>
    public List<(string Header, string Name)> Headers { get; } = [];

    /// <summary>The name of the attribute that holds the header <c>Authorization</c>; null if there is none.</summary>
    public string? Credentials { get; private set; }

    /// <summary>Attributes that are the same for every request.</summary>
    public List<(string Name, string Value)> Attributes { get; } = [];

    /// <summary>Reads the options from a query.</summary>
    /// <exception cref="ApiProblemException">A parameter is unknown or out of range.</exception>
    public static ForwardAuthQuery Read(IQueryCollection query)
    {
        var read = new ForwardAuthQuery();
        foreach (var (name, values) in query)
        {
            foreach (var value in values)
            {
                read.Add(name, value ?? "");
            }
        }

        return read.Headers.Count + read.Attributes.Count <= ApiLimits.MaxAttributes
            ? read
            : throw Invalid("header and attribute", $"{read.Headers.Count + read.Attributes.Count} together", $"at most {ApiLimits.MaxAttributes}");
    }

    /// <summary>Describes the attributes that the requests for this URL can have.</summary>
    public AttributeSource SourceFor(RuleSet rules)
    {
        HashSet<string> names = [AttributeNames.Ip, AttributeNames.Method, AttributeNames.Path, AttributeNames.Host, AttributeNames.Proto];
        names.UnionWith(LoggedHeaders.NamesFor(rules));
        names.UnionWith(Headers.Select(header => header.Name));
        names.UnionWith(Attributes.Select(attribute => attribute.Name));
        return new(names, FixOf);
    }

    private static string FixOf(string attribute) => attribute switch
    {
        LoggedHeaders.Agent => "write 'user-agent', or add header=User-Agent:agent to the query of the proxy's URL for Throttle",
        _ when attribute.Contains('-', StringComparison.Ordinal) || attribute is "authorization" or "cookie" or "origin" =>
            $"add header={attribute} to the query of the proxy's URL for Throttle",
        _ => $"add header=NAME:{attribute} to the query of the proxy's URL for Throttle, or write {{{attribute}}} in the rule's path",
    };

    private static ApiProblemException Invalid(string field, string value, string allowed) => new(ApiProblem.InvalidField(field, value, allowed));

    private void Add(string name, string value)
    {
        switch (name)
        {
            case "rule":
                Rule = Rule is null && value.Length > 0 ? value : throw Invalid(name, value, "the id of one rule");
                break;
            case "refuse":
                RefusedStatus = RefusedStatusOf(name, value);
                break;
            case "cors":
                Cors ??= new();
                Cors.Add(value);
                break;
            case "encoded-slash":
                SlashReading = EncodedSlashOf(name, value);
                break;
            case "path-case":
                Ignore(IgnoredSpelling.PathCase, OtherSpellings.PathCase, name, value);
                break;
            case "last-slash":
                Ignore(IgnoredSpelling.LastSlash, OtherSpellings.LastSlash, name, value);
                break;
            case "spellings":
                _isExact = IsExact(name, value);
                break;
            case "proxy-fields":
                ProxyFields = ProxyFieldsOf(name, value);
                break;
            case "legacy-fields":
                LegacyFields = LegacyFieldsOf(name, value);
                break;
            case "header":
                AddHeader(value);
                break;
            case "attribute":
                AddAttribute(value);
                break;
            default:
                throw Unknown(ApiProblem.Shorten(name));
        }
    }

    private static ApiProblemException Unknown(string name)
    {
        var detail = $"There is no parameter '{name}'; use {Known}. If it is the client's, end the proxy's URL for Throttle with '?'.";
        return new(new ApiProblem(400, "unknown-parameter", detail) { Field = name, Allowed = Known });
    }

    private static int RefusedStatusOf(string name, string value) => value switch
    {
        "429" => StatusCodes.Status429TooManyRequests,
        "403" => StatusCodes.Status403Forbidden,
        "401" => StatusCodes.Status401Unauthorized,
        _ => throw Invalid(name, value, "429, 403 or 401"),
    };

    private static EncodedSlash EncodedSlashOf(string name, string value) => value switch
    {
        "refuse" => EncodedSlash.Refuse,
        "keep" => EncodedSlash.Keep,
        "split" => EncodedSlash.Split,
        _ => throw Invalid(name, value, "refuse, keep or split"),
    };

    private static ProxyFields ProxyFieldsOf(string name, string value) => value switch
    {
        "any" => ProxyFields.Any,
        "x-forwarded" => ProxyFields.XForwarded,
        "forwarded" => ProxyFields.Forwarded,
        _ => throw Invalid(name, value, "any, x-forwarded or forwarded"),
    };

    private static LegacyFields LegacyFieldsOf(string name, string value) => value switch
    {
        "seconds" => LegacyFields.Seconds,
        "unix-time" => LegacyFields.UnixTime,
        _ => throw Invalid(name, value, "seconds or unix-time"),
    };

    private static bool IsExact(string name, string value) => value switch
    {
        "all" => false,
        "exact" => true,
        _ => throw Invalid(name, value, "all or exact"),
    };

    private void Ignore(IgnoredSpelling spelling, OtherSpellings known, string name, string value)
    {
        _stated |= known;
        Ignored = value switch
        {
            "ignore" => Ignored | spelling,
            "keep" => Ignored & ~spelling,
            _ => throw Invalid(name, value, "ignore or keep"),
        };
    }

    /// <summary>Whether an additional attribute can have this name.</summary>
    private static bool IsFree(string name) => name.Length is >= 1 and <= ApiLimits.MaxNameLength
        && name is not (AttributeNames.Ip or AttributeNames.Method or AttributeNames.Path or AttributeNames.Host or AttributeNames.Proto);

    private void AddHeader(string value)
    {
        var colon = value.IndexOf(':', StringComparison.Ordinal);
        var header = colon < 0 ? value : value[..colon];
        var name = colon < 0 ? header.ToLowerInvariant() : value[(colon + 1)..];
        if (!AttributeNames.IsToken(header) || !IsFree(name))
        {
            throw Invalid("header", value, "the name of a header, optionally followed by a colon and the name of the attribute; ip, method, path, host and proto are reserved");
        }

        Headers.Add((header, name));
        if (AuthScheme.IsIn(header))
        {
            Credentials = name;
        }
    }

    private void AddAttribute(string value)
    {
        var colon = value.IndexOf(':', StringComparison.Ordinal);
        if (colon < 0 || !IsFree(value[..colon]))
        {
            throw Invalid("attribute", value, $"a name of 1 to {ApiLimits.MaxNameLength} characters, a colon, and the value; ip, method, path, host and proto are reserved");
        }

        Attributes.Add((value[..colon], value[(colon + 1)..]));
    }
}
