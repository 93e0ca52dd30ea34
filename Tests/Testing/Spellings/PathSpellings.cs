using System.Text;

namespace Throttle.Testing.Spellings;

/// <summary>Generates the request lines that some server might take for one request. Only a real server can tell.</summary>
public static class PathSpellings
{
    /// <summary>The prefix that some spellings have.</summary>
    public const string PathBase = "/base";

    /// <summary>The host of absolute-form targets.</summary>
    public const string Host = "shop.example";

    private const int Combinations = 150;

    /// <summary>Many servers ignore these changes. They are chosen more often, so that enough combinations reach a handler.</summary>
    private static readonly Func<string, string>[] CommonPathChanges =
    [
        path => path.ToUpperInvariant(),
        path => ChangeLetter(path, 0, letter => $"{char.ToUpperInvariant(letter)}"),
        path => ChangeLetter(path, 0, Escape),
        path => $"{path}/",
        path => $"{path};jsessionid=1A2B",
        path => $"/x/..{path}",
        path => $"{PathBase}{path}",
    ];

    private static readonly string[] Prefixes =
    [
        "/", "/.", "/..", "/%2e", "/;x", "/.;x", "/x/..;", "/x/..;y", "/x;y/..", "/x/%2e%2E", "/x/.%2e;y", "/x/%252e%252e", "/x/..%3B",
        "/x//..", "/x/y//../..", "/x/y/..;/..", "/x/;/..", "/x%2F..", "/x%2Fy/..", "/x\\..", "/x%5C..", "/x\\y/..", "/;x%2Fy", "/%20",
        "/BASE", "/b%61se", "/base/", "/base;x", "/base/..", "/base/base",
    ];

    private static readonly string[] Suffixes =
    [
        "//", "/.", "/./", "/%2e", "/x/..", "/x/../", "/x/..;", "/x/%2e%2e/", "/1", ";", ";x/", "/;x", ";x;y=1", ";x%2Fy", ";x=%2e%2e",
        ";x\\y", "%3Bx", "%253Bx", "%2F", "%252F", "\\", "%5C", ".", "..", "%2e", ".json", " ", "\t", "%20", "%09", "%0A", "+", "\u00A0",
        "%3Fx", "%23x",
    ];

    private static readonly string[] Separators =
        ["//", "/./", ";x/", "/;x/", "/x/../", "/x/..;/", "%2F", "%2f", "\\", "%5C", "./", "%20/"];

    /// <summary>Letters beyond ASCII that some mapping of case turns into ASCII.</summary>
    private static readonly (string Ascii, string Other)[] Folds =
        [("i", "\u0131"), ("i", "\u0130"), ("s", "\u017F"), ("k", "\u212A")];

    private static readonly Func<string, string>[] PathChanges = [.. CommonPathChanges, .. ListRarePathChanges()];

    private static readonly Func<string, string>[] TargetForms =
    [
        path => $"{path}?",
        path => $"{path}?next=/a/../b;c",
        path => $"{path}?a=%2F#b",
        path => $"{path}#x",
        path => $"{path}#/../x",
        path => $"{path}#x?y",
        path => $"http://{Host}{path}",
        path => $"HTTP://{Host}{path}?x",
        path => $"http://user@{Host}{path}",
        path => $"//{Host}{path}",
    ];

    /// <summary>Returns each single change of a request, and combinations of up to five. The result is the same in every run.</summary>
    /// <returns>Request lines without the protocol. The first is the plain one.</returns>
    public static string[] Of(string method, string path)
    {
        var methods = SpellingsOf(method);
        var lines = new List<string>();
        lines.AddRange(methods.Select(other => $"{other} {path}"));
        lines.AddRange(PathChanges.Concat(TargetForms).Select(change => $"{method} {change(path)}"));
        lines.AddRange(ListEverydayLines(method, path));
        var random = new Random(1);
        for (var i = 0; i < Combinations; i++)
        {
            var chosen = random.Next(3) == 0 ? Pick(random, methods) : method;
            lines.Add($"{chosen} {Combine(random, path)}");
        }

        return [.. lines.Distinct(StringComparer.Ordinal)];
    }

    private static string[] SpellingsOf(string method)
    {
        string[] cases = [method, method.ToLowerInvariant()];
        return method == "GET" ? [.. cases, "HEAD", "HEAD", "Head"] : cases;
    }

    /// <summary>All combinations of a few changes. A strict router, such as that of Express, accepts hardly any random one.</summary>
    private static IEnumerable<string> ListEverydayLines(string method, string path)
    {
        string[] methods = method == "GET" ? [method, "HEAD"] : [method];
        string[] cases = [path, ChangeLetter(path, 0, letter => $"{char.ToUpperInvariant(letter)}")];
        string[] endings = ["", "/", ";x"];
        string[] queries = ["", "?x", "#x"];
        string[] origins = ["", $"http://{Host}"];
        return
            from chosen in methods
            from origin in origins
            from written in cases
            from ending in endings
            from query in queries
            select $"{chosen} {origin}{written}{ending}{query}";
    }

    private static string Combine(Random random, string path)
    {
        var count = random.Next(1, 4);
        for (var i = 0; i < count; i++)
        {
            var changes = random.Next(3) == 0 ? PathChanges : CommonPathChanges;
            path = Pick(random, changes)(path);
        }

        return random.Next(2) == 0 ? Pick(random, TargetForms)(path) : path;
    }

    private static T Pick<T>(Random random, T[] items) => items[random.Next(items.Length)];

    private static List<Func<string, string>> ListRarePathChanges()
    {
        List<Func<string, string>> changes =
        [
            path => ChangeLetter(path, 2, letter => $"{char.ToUpperInvariant(letter)}"),
            path => ChangeLetter(path, 2, Escape),
            path => ChangeLetter(path, 0, letter => Escape(letter).ToLowerInvariant()),
            path => ChangeLetter(path, 0, letter => Uri.EscapeDataString(Escape(letter))),
            path => ChangeLetter(path, 0, letter => $"{(char)(letter - 'a' + '\uFF41')}"),
            path => string.Concat(path.Select(letter => char.IsAsciiLetter(letter) ? Escape(letter) : $"{letter}")),
            path => path.Replace("/", ";x/", StringComparison.Ordinal)[2..] + ";x",
        ];
        changes.AddRange(Prefixes.Select<string, Func<string, string>>(prefix => path => prefix + path));
        changes.AddRange(Suffixes.Select<string, Func<string, string>>(suffix => path => path + suffix));
        changes.AddRange(Separators.Select<string, Func<string, string>>(separator => path => ReplaceLastSlash(path, separator)));
        foreach (var (ascii, other) in Folds)
        {
            changes.Add(path => path.Replace(ascii, other, StringComparison.Ordinal));
            changes.Add(path => path.Replace(ascii, Uri.EscapeDataString(other), StringComparison.Ordinal));
        }

        return changes;
    }

    private static string ReplaceLastSlash(string path, string separator)
    {
        var place = path.LastIndexOf('/');
        var changed = path[..place] + separator + path[(place + 1)..];
        return changed.StartsWith('/') ? changed : $"/{changed}";
    }

    /// <summary>Changes the letter with this number, from 0. Escapes stay whole, so that the path stays well-formed.</summary>
    private static string ChangeLetter(string path, int number, Func<char, string> change)
    {
        var places = Enumerable.Range(0, path.Length).Where(place => char.IsAsciiLetter(path[place]) && !IsInEscape(path, place));
        var chosen = places.Skip(number).FirstOrDefault(-1);
        return chosen < 0 ? path : path[..chosen] + change(path[chosen]) + path[(chosen + 1)..];
    }

    private static bool IsInEscape(string path, int place) => path[Math.Max(0, place - 2)..place].Contains('%', StringComparison.Ordinal);

    private static string Escape(char letter) => $"%{Convert.ToHexString(Encoding.ASCII.GetBytes([letter]))}";
}
