using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.Server.Envoy;

/// <summary>Finds the spellings that one list of descriptors has for the path, the method or the credentials of a request.</summary>
internal sealed class EnvoySpellings
{
    private readonly ILookup<(string Key, string Path), PathView> _exact;
    private readonly PathView[] _wildcards;

    // The differences that matter even for a path in lower case without a last slash.
    private readonly OtherSpellings _ofValues;

    public EnvoySpellings(List<EnvoyNode> nodes)
    {
        var paths = nodes.Where(node => Spelling.IsPath(node.Key) && node is { Pattern.Length: > 0, NamesSpelling: false }).ToList();
        _exact = paths.Where(node => !node.IsWildcard).ToLookup(node => NameOf(node.Key, node.Pattern), ViewOf);
        var ofAnyPath = nodes.Where(node => Spelling.IsPath(node.Key) && node.Value.Length == 0).Select(node => new PathView(node.Key, []));
        _wildcards = [.. paths.Where(node => node.IsWildcard).Select(ViewOf), .. ofAnyPath];
        foreach (var node in paths)
        {
            _ofValues |= TestedSpellings.OfText(node.Pattern.TrimEnd('*'));
        }
    }

    /// <summary>Whether an entry can have other spellings.</summary>
    public static bool Has(EnvoyEntry entry) => Spelling.IsPath(entry.Key) || Spelling.IsMethod(entry.Key) || HasOtherScheme(entry);

    /// <summary>Whether an entry has credentials in another spelling than the normal one.</summary>
    public static bool HasOtherScheme(EnvoyEntry entry) => AuthScheme.IsIn(entry.Key) && AuthScheme.FindAlias(entry.Value) is not null;

    /// <summary>Returns the other spellings of normal entries that lead through a configuration; null if there are none.</summary>
    public static List<EnvoyEntry[]>? Of(EnvoyNodes top, EnvoyEntry[] entries, OtherSpellings spellings)
    {
        List<EnvoyEntry[]>? found = null;
        Walk(top, entries, 0);
        return found;

        void Walk(EnvoyNodes nodes, EnvoyEntry[] spelled, int place)
        {
            if (place == spelled.Length)
            {
                if (spelled != entries)
                {
                    (found ??= []).Add(spelled);
                }

                return;
            }

            var node = nodes.Find(spelled[place], out _);
            if (node is not null)
            {
                Walk(node.Children, spelled, place + 1);
            }

            foreach (var value in nodes.Spellings.OthersOf(spelled[place], node, spellings))
            {
                EnvoyEntry[] other = [.. spelled];
                other[place] = other[place] with { Value = value };
                if (nodes.Find(other[place], out _) is { } otherNode)
                {
                    Walk(otherNode.Children, other, place + 1);
                }
            }
        }
    }

    private static (string Key, string Path) NameOf(string key, string path) =>
        (key, Spelling.OfValue(key, path, IgnoredSpelling.PathCase | IgnoredSpelling.LastSlash));

    private static PathView ViewOf(EnvoyNode node) =>
        new(node.Key, [string.Join("**", node.Pattern.Split('*').Select(Condition.Exactly))]);

    private IEnumerable<string> OthersOf(EnvoyEntry entry, EnvoyNode? own, OtherSpellings spellings)
    {
        if (Spelling.IsMethod(entry.Key))
        {
            var isReadAsGet = entry.Value == HttpMethods.Head && own?.Pattern != HttpMethods.Head;
            return isReadAsGet && spellings.HasFlag(OtherSpellings.Aliases) ? [HttpMethods.Get] : [];
        }

        if (HasOtherScheme(entry) && spellings.HasFlag(OtherSpellings.Aliases))
        {
            // A descriptor such as 'bearer *' keeps its requests.
            var isNamed = own is not null && AuthScheme.FindAlias(own.Pattern) is not null;
            var other = isNamed ? AuthScheme.WithOneBlank(entry.Value) : AuthScheme.Respell(entry.Value);
            return other == entry.Value ? [] : [other];
        }

        var noticed = Spelling.IsPath(entry.Key) ? _ofValues | TestedSpellings.OfText(entry.Value) : OtherSpellings.None;
        var isNoticed = (spellings & noticed) != OtherSpellings.None;
        return isNoticed ? PathsOf(entry, spellings) : [];
    }

    private IEnumerable<string> PathsOf(EnvoyEntry entry, OtherSpellings spellings)
    {
        var request = new Attributes(entry.Key, entry.Value).WithSpellings(spellings);
        var bare = request.WithoutPathParameters()?.Find(entry.Key) ?? entry.Value;
        return _exact[NameOf(entry.Key, entry.Value)].Concat(_exact[NameOf(entry.Key, bare)]).Concat(_wildcards)
            .Select(view => view.Read(request, []))
            .OfType<string>()
            .Except([entry.Value], StringComparer.Ordinal);
    }
}
