using System.Buffers;
using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;

namespace Throttle.AspNetCore.Requests;

/// <summary>The names of the attributes of an HTTP request, in the middleware and in forward auth.</summary>
public static class AttributeNames
{
    /// <summary>The client's address.</summary>
    public const string Ip = "ip";

    /// <summary>The method in upper case, such as GET.</summary>
    public const string Method = "method";

    /// <summary>The path, decoded, without a query, dot segments and doubled slashes.</summary>
    public const string Path = "path";

    /// <summary>The host that was asked, in lower case, without a port and a last dot.</summary>
    public const string Host = "host";

    /// <summary>The authenticated user.</summary>
    public const string User = "user";

    /// <summary>The pattern of the route, such as <c>/files/{name}</c>. For an MVC action, it has the action's own names.</summary>
    public const string Route = "route";

    /// <summary>The scheme that the client used, http or https; of forward auth only.</summary>
    public const string Proto = "proto";

    /// <summary>
    /// The most characters of a value. A request with a longer one is answered 400, without asking the rules: a shortened value could avoid a
    /// pattern, and without a bound a long request could make matching slow.
    /// </summary>
    public const int MaxValueLength = 8_192;

    private static readonly SearchValues<char> TokenCharacters =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    private static readonly FrozenSet<string> Own = FrozenSet.Create(StringComparer.OrdinalIgnoreCase, Ip, Method, Path, Host, User, Route, Proto);

    /// <summary>Whether a name is one of these, so that nothing else can be called by it.</summary>
    internal static bool IsOwn(string name) => Own.Contains(name);

    /// <summary>Whether a text is a token (RFC 9110), as the names of header fields and methods are.</summary>
    public static bool IsToken([NotNullWhen(true)] string? name) =>
        !string.IsNullOrEmpty(name) && !name.AsSpan().ContainsAnyExcept(TokenCharacters);

    /// <summary>Whether tokens may hold a character.</summary>
    internal static bool IsTokenCharacter(char c) => TokenCharacters.Contains(c);
}
