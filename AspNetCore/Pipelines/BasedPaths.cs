using Microsoft.AspNetCore.Http;

namespace Throttle.AspNetCore.Pipelines;

/// <summary>Takes the prefixes from a request's path one by one, and collects the paths that have other bases, or none.</summary>
/// <param name="whole">The path with the request's base.</param>
/// <param name="path">The path without it.</param>
internal sealed class BasedPaths(PathString whole, PathString path)
{
    private readonly List<string> _bases = [];
    private List<string> _starts = [""];
    private string _bareStart = "";

    /// <summary>The path that is left.</summary>
    public PathString Rest { get; private set; } = whole;

    /// <summary>Whether the request passes a <c>UsePathBase</c>.</summary>
    public bool HasOwnBase { get; private set; }

    /// <summary>The length of what is left of the request's base.</summary>
    private int LeftOfBase => (Rest.Value?.Length ?? 0) - (path.Value?.Length ?? 0);

    /// <summary>
    /// Lists the paths. The first has the first base of each branch, and the second has no base of <c>UsePathBase</c>. All requests for
    /// one handler get the same list.
    /// </summary>
    public IEnumerable<PathString> List()
    {
        EndBases();
        yield return new PathString(_starts[0]).Add(Rest);
        yield return new PathString(_bareStart).Add(Rest);
        foreach (var start in _starts.Skip(1))
        {
            yield return new PathString(start).Add(Rest);
        }
    }

    /// <summary>Takes the <see cref="ClaimedBase"/>. A client may choose it, so the paths without it come first.</summary>
    public void TakeClaimedBase(int length)
    {
        if (length > 0)
        {
            Append(["", Rest.Value![..length]]);
            Rest = new(Rest.Value[length..]);
        }
    }

    /// <summary>Passes a <c>UsePathBase</c>, whether the path has its prefix or not.</summary>
    public void TakeBase(PathString prefix)
    {
        HasOwnBase = true;
        _bases.Add(prefix.Value!);
        if (Rest.StartsWithSegments(prefix, StringComparison.OrdinalIgnoreCase, out var rest))
        {
            Rest = rest;
        }
    }

    /// <summary>Enters a branch. Once that has made its prefix a part of the request's base, a rule need not name the prefix.</summary>
    public void TakeBranch(PathString prefix)
    {
        var text = prefix.Value ?? "";
        Take(text, isOptional: text.Length <= LeftOfBase);
    }

    /// <summary>Takes a part of the request's base that no known step has set.</summary>
    public void TakeForeignBase(int mostLength)
    {
        var length = Math.Min(mostLength, LeftOfBase);
        if (length > 0)
        {
            Take(Rest.Value![..length], isOptional: true);
        }
    }

    private void Take(string prefix, bool isOptional)
    {
        if (prefix.Length == 0)
        {
            return;
        }

        EndBases();
        Append(isOptional ? [prefix, ""] : [prefix]);
        _bareStart += prefix;
        Rest = new(Rest.Value![prefix.Length..]);
    }

    /// <summary>Bases in a row are alternatives, or belong together. Other combinations would be too many.</summary>
    private void EndBases()
    {
        if (_bases.Count > 1)
        {
            _bases.Add(string.Concat(_bases));
        }

        if (_bases.Count > 0)
        {
            Append([.. _bases, ""]);
            _bases.Clear();
        }
    }

    private void Append(ReadOnlySpan<string> choices)
    {
        var longer = new List<string>(_starts.Count * choices.Length);
        foreach (var start in _starts)
        {
            foreach (var choice in choices)
            {
                longer.Add(start + choice);
            }
        }

        _starts = longer;
    }
}
