using System.Text.RegularExpressions;

namespace Throttle.Core.Rules.Patterns;

/// <summary>A path that can match real requests, but means something else in other tools, such as <c>/api.*</c>.</summary>
/// <param name="Meaning">The names that its first ambiguous part matches, for people.</param>
/// <param name="Literal">The path with escapes, which keep its meaning and show that it is intended.</param>
/// <param name="Foreign">The path as the other tools read it.</param>
internal sealed partial record AmbiguousPath(string Meaning, string Literal, string Foreign)
{
    private const int NoTimeout = Timeout.Infinite;
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace;

    // Each row has substitutions for the three properties.
    private static readonly (Regex Syntax, string Meaning, string Literal, string Foreign)[] Forms =
    [
        (HiddenFiles(), "names that start with a dot", @"\$0", "**"),
        (AnyExtension(), "names that start with '${name}.'", @"/${name}\.*", "/${name}**"),
        (NamedStar(), "names that end in '${name}'", @"\$0", "/**"),
        (Variable(), "the name '$0' itself", @"\$0", "{${name}}"),
    ];

    /// <summary>Returns both readings; null if the path has only one.</summary>
    public static AmbiguousPath? Of(string path)
    {
        AmbiguousPath? found = null;
        foreach (var form in Forms.Where(form => form.Syntax.IsMatch(path)))
        {
            found ??= new(form.Syntax.Match(path).Result(form.Meaning), path, path);
            found = found with
            {
                Literal = form.Syntax.Replace(found.Literal, form.Literal),
                Foreign = form.Syntax.Replace(found.Foreign, form.Foreign),
            };
        }

        return found;
    }

    /// <summary><c>/.*</c>, except after <c>**</c>, which no regular expression has.</summary>
    [GeneratedRegex(@"(?<=/) (?<!\*\*/) \.\*+", Options, NoTimeout)]
    private static partial Regex HiddenFiles();

    /// <summary><c>/api.*</c>, unless the name or its folder is typical of files.</summary>
    [GeneratedRegex(
        """
        (?<! \*\* | /(assets|css|downloads|files|fonts|images|img|js|media|static) )
        / (?! (?i: backup | bundle | config | default | favicon | icon | index | logo | main | manifest | openapi
                 | phpinfo | readme | robots | sitemap | styles? | wp-config | wp-login | xmlrpc ) \. )
        (?<name>[\w-]+) \.\* (?![*.])
        """,
        Options,
        NoTimeout)]
    private static partial Regex AnyExtension();

    /// <summary><c>/*rest</c>, but not <c>/*Service</c> or <c>/*min.js</c>.</summary>
    [GeneratedRegex(@"(?<! \\ | \*\* ) /\* (?<name>[a-z]\w*) (?= [/\s()}|] | $ )", Options, NoTimeout)]
    private static partial Regex NamedStar();

    /// <summary><c>/$id</c>, except for common names of OData, FHIR and cloud services.</summary>
    [GeneratedRegex(
        """
        (?<=/) \$
        (?! (?i: all | batch | count | crossjoin | each | entity | filter | links | metadata | query | ref | root | search | value
               | apply | everything | expand | export | import | lookup | match | meta | translate | validate
               | connect | default | disconnect | discovery | latest | logs | web ) \b )
        (?<name>[A-Za-z_]\w*) (?![\w-])
        """,
        Options,
        NoTimeout)]
    private static partial Regex Variable();
}
