using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;
using Throttle.Core.Text;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// Turns the values of an end user's request into attributes, for every front. It accepts any text, because a proxy that gets an error lets the
/// request pass.
/// </summary>
internal static class RequestReader
{
    /// <summary>Returns attributes of values in their <see cref="NormalForm"/>. Rules match the whole values, and keys have a hash of long ones.</summary>
    public static Attributes AttributesOf(List<(string Name, string Value)> all, IgnoredSpelling ignored) =>
        AttributesBuilder.Create(CollectionsMarshal.AsSpan(all)).Ignoring(ignored).BoundInKeys();

    /// <summary>Lets a request to an unknown backend count under other spellings. The alias of the method HEAD is GET.</summary>
    /// <param name="attributes">The attributes of the request.</param>
    /// <param name="spellings">The differences that the backend may ignore.</param>
    /// <param name="credentials">A further attribute that holds the header <c>Authorization</c>; null for none.</param>
    /// <param name="aliases">Aliases that come first; null for none.</param>
    public static Attributes ForAnyBackend(
        in Attributes attributes, OtherSpellings spellings, string? credentials = null, List<(string Name, string Value)>? aliases = null)
    {
        for (var i = 0; i < attributes.Count && spellings.HasFlag(OtherSpellings.Aliases); i++)
        {
            var (name, value) = attributes[i];
            if (value == HttpMethods.Head && Spelling.IsMethod(name))
            {
                (aliases ??= []).Add((name, HttpMethods.Get));
            }
            else if ((name == credentials || AuthScheme.IsIn(name)) && AuthScheme.FindAlias(value) is { } normal)
            {
                (aliases ??= []).Add((name, normal));
                spellings |= name == credentials ? OtherSpellings.AliasesInKeys : OtherSpellings.None;
            }
        }

        return attributes.WithSpellings(spellings, CollectionsMarshal.AsSpan(aliases));
    }

    /// <summary>Returns the number of ways in which applications read a value. Only an ambiguous path has more than one.</summary>
    public static int CountReadings(string name, string written, OtherSpellings spellings) =>
        IsPath(name, written) ? new PathReadings(written).CountUnder(spellings) : 1;

    /// <summary>Returns the normal form of a value. Other values than paths, hosts, methods and addresses stay as they are.</summary>
    /// <param name="name">Our name for the part of the request, or that of HTTP/2, or that of Envoy's attributes.</param>
    /// <param name="written">The value as the client wrote it.</param>
    /// <param name="reading">The reading of an ambiguous path, from 0; see <see cref="CountReadings"/>.</param>
    public static string ValueOf(string name, string written, int reading = 0) => name switch
    {
        _ when Spelling.IsHost(name) => NormalForm.HostOf(written) ?? "",
        _ when Spelling.IsMethod(name) => NormalForm.MethodOf(written) ?? written,
        AttributeNames.Ip or "remote_address" or "source.address" => NormalForm.TryEndPoint(written, out var address) ? address.ToString() : written,
        _ when IsPath(name, written) => new PathReadings(written).Read(reading),
        _ => written,
    };

    /// <summary>Returns the normal form of a value, followed by the query or the port that this form drops.</summary>
    /// <inheritdoc cref="ValueOf"/>
    public static string WholeValueOf(string name, string written, int reading = 0) => ValueOf(name, written, reading) + (
        IsPath(name, written) && written.AsSpan().IndexOfAny('?', '#') is >= 0 and var query ? written[query..]
        : Spelling.IsHost(name) && new HostString(written.Trim()).Port is { } port ? FormattableString.Invariant($":{port}")
        : "");

    /// <summary>Whether the normal form leaves a value or a pattern unchanged.</summary>
    public static bool IsNormal(string name, string written) => string.Equals(ValueOf(name, written), written, StringComparison.Ordinal);

    private static bool IsPath(string name, string written) =>
        Spelling.IsPath(name) && (written.StartsWith('/') || PathText.IsUrl(written));
}
