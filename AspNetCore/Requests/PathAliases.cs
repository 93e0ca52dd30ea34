using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Endpoints;
using Throttle.AspNetCore.Pipelines;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the other paths by which a request would reach its handler.</summary>
internal readonly struct PathAliases(HttpRequest request, ThrottleMiddlewareOptions options)
{
    // A server takes 256 aliases.
    private const int MostAliases = 200;

    private readonly int _claimedLength = options.TrustsForwardedPrefix ? 0 : ClaimedBase.LengthOf(request);

    private bool HasBases => request.PathBase.HasValue || options.PathBases != PathBases.None;

    /// <summary>Whether a segment may name a plan. The rules of a server are not known here.</summary>
    private bool MayChoosePlan => options.IgnoresPathCase && options.FindRules?.Invoke()?.HasPlansByParameter != false;

    /// <summary>Adds one path, unless the list has it.</summary>
    public static void Add(List<(string Name, string Value)> aliases, PathString path)
    {
        var alias = (AttributeNames.Path, NormalForm.PathOf(path));
        if (aliases.Count < MostAliases && !aliases.Contains(alias))
        {
            aliases.Add(alias);
        }
    }

    /// <summary>Adds the paths. The first is that for keys. The values of the route keep the client's case in it.</summary>
    /// <param name="aliases">Receives the aliases; it stays null for a plain path.</param>
    /// <param name="path">The attribute of the path.</param>
    /// <param name="form">The form of the endpoint; null if there is none.</param>
    /// <returns>The spellings that these paths have.</returns>
    public OtherSpellings AddTo(ref List<(string Name, string Value)>? aliases, string path, EndpointForm? form)
    {
        var mayHaveParameters = path.Contains(';', StringComparison.Ordinal) && form?.MayForward != false;
        var spellings = mayHaveParameters ? OtherSpellings.Parameters : OtherSpellings.None;
        var plain = form?.PlainPathOf(request, options.IgnoresPathCase) ?? request.Path;
        var longPath = form?.FindLongPath(request);
        var completed = form?.FindCompletedPath(plain, request);
        var sent = SentPath.FindRewritten(request);
        var otherCase = form?.OtherCase is { } speller && MayChoosePlan ? speller.Spell(completed ?? plain) : default(PathString?);
        var hasOthers = plain.Value != request.Path.Value || (longPath ?? completed ?? sent ?? otherCase) is not null;
        if (plain.Value == path && !hasOthers && !mayHaveParameters && !HasBases)
        {
            return spellings;
        }

        aliases ??= [];
        spellings |= AddWithBases(aliases, plain);
        foreach (var other in (ReadOnlySpan<PathString?>)[longPath, request.Path, completed, sent, otherCase])
        {
            if (other is { } known && known.Value != plain.Value)
            {
                AddWithBases(aliases, known);
            }
        }

        return spellings;
    }

    /// <summary>Adds the path without its <see cref="ClaimedBase"/>, if it has one. That must be the last alias.</summary>
    public OtherSpellings AddUnclaimed(ref List<(string Name, string Value)>? aliases)
    {
        if (_claimedLength == 0)
        {
            return OtherSpellings.None;
        }

        var unclaimed = request.PathBase.Add(request.Path).Value![_claimedLength..];
        (aliases ??= []).Add((AttributeNames.Path, NormalForm.PathOf(new(unclaimed))));
        return OtherSpellings.ClaimedBase;
    }

    /// <returns><see cref="OtherSpellings.FixedBase"/> if the first of these paths has the prefix of a <c>UsePathBase</c>.</returns>
    private OtherSpellings AddWithBases(List<(string Name, string Value)> aliases, PathString path)
    {
        if (!HasBases)
        {
            Add(aliases, path);
            return OtherSpellings.None;
        }

        var paths = options.PathBases.PathsOf(request.HttpContext, path, _claimedLength);
        foreach (var based in paths.List())
        {
            Add(aliases, based);
        }

        Add(aliases, request.PathBase.Add(path));
        return paths.HasOwnBase ? OtherSpellings.FixedBase : OtherSpellings.None;
    }
}
