using System.Text;

namespace Throttle.Core.Rules.Patterns;

/// <summary>The pattern of a path, as a means to cut a path into the pattern's own texts and the texts of its wildcards.</summary>
/// <remarks>The time grows with the length of the path times the number of pieces. Each wildcard takes as much as it can.</remarks>
internal sealed class PathTemplate
{
    private const int MostCellsOnStack = 1_024;

    private readonly List<Piece> _pieces = [];

    public PathTemplate(string pattern)
    {
        var (literal, tail) = GlobParser.Parse(pattern, isPath: true);
        var text = new StringBuilder(literal);
        for (var i = 0; i < tail.Count; i++)
        {
            if (tail[i].Kind == GlobPartKind.Literal)
            {
                text.Append(tail[i].Character);
                continue;
            }

            AddText(text);
            _pieces.Add(new(tail[i].Kind, tail[i].Parameter ?? ""));
            i += tail[i].Parameter is null ? 0 : 1;
        }

        AddText(text);
    }

    /// <summary>The names in braces.</summary>
    public IEnumerable<string> Parameters => _pieces.Where(piece => piece.IsParameter).Select(piece => piece.Text);

    /// <summary>Returns a path with the pattern's spelling of the pattern's texts; null if the path does not match.</summary>
    /// <param name="path">The path.</param>
    /// <param name="comparison">How the pattern's texts are compared with the path.</param>
    /// <param name="parameters">Receives the parameters of a matching path.</param>
    public string? Read(string path, StringComparison comparison, List<(string Name, string Value)> parameters)
    {
        if (_pieces[0] is { Kind: GlobPartKind.Literal } first && !path.StartsWith(first.Text, comparison))
        {
            return null;
        }

        // A cell says whether the pieces from its row on match the path from its column on.
        var width = path.Length + 1;
        var cells = (_pieces.Count + 1) * width;
        var fits = cells <= MostCellsOnStack ? stackalloc bool[cells] : new bool[cells];
        fits.Clear();
        fits[^1] = true;
        for (var row = _pieces.Count - 1; row >= 0; row--)
        {
            _pieces[row].Fill(fits.Slice(row * width, width), fits.Slice((row + 1) * width, width), path, comparison);
        }

        return fits[0] ? Cut(path, fits, comparison, parameters) : null;
    }

    private void AddText(StringBuilder text)
    {
        if (text.Length > 0)
        {
            _pieces.Add(new(GlobPartKind.Literal, text.ToString()));
            text.Clear();
        }
    }

    private string Cut(string path, ReadOnlySpan<bool> fits, StringComparison comparison, List<(string Name, string Value)> parameters)
    {
        var respelled = comparison == StringComparison.Ordinal ? null : path.ToCharArray();
        var width = path.Length + 1;
        var start = 0;
        for (var row = 0; row < _pieces.Count; row++)
        {
            var piece = _pieces[row];
            var end = piece.EndOf(path, start, fits.Slice((row + 1) * width, width));
            if (piece.IsParameter)
            {
                parameters.Add((piece.Text, path[start..end]));
            }
            else if (piece.Kind == GlobPartKind.Literal && respelled is not null)
            {
                piece.Text.CopyTo(respelled.AsSpan(start));
            }

            start = end;
        }

        return respelled is null ? path : new(respelled);
    }

    /// <summary>A text, a wildcard, or a parameter with its name as the text.</summary>
    private readonly record struct Piece(GlobPartKind Kind, string Text)
    {
        public bool IsParameter => Kind == GlobPartKind.AnyCharacter;

        /// <summary>Finds the places from which this piece and the rest match, by those from which the rest does.</summary>
        public void Fill(Span<bool> own, ReadOnlySpan<bool> rest, string path, StringComparison comparison)
        {
            var hasFolders = false;
            for (var i = path.Length; i >= 0; i--)
            {
                var hasCharacter = i < path.Length;
                var isInSegment = hasCharacter && path[i] != '/';
                hasFolders |= hasCharacter && path[i] == '/' && rest[i + 1];
                own[i] = Kind switch
                {
                    GlobPartKind.Literal =>
                        i + Text.Length <= path.Length && rest[i + Text.Length] && path.AsSpan(i).StartsWith(Text, comparison),
                    GlobPartKind.AnyCharacter => isInSegment && (rest[i + 1] || own[i + 1]),
                    GlobPartKind.AnySegment => rest[i] || (isInSegment && own[i + 1]),
                    GlobPartKind.AnyText => rest[i] || (hasCharacter && own[i + 1]),
                    _ => rest[i] || hasFolders,
                };
            }
        }

        /// <summary>Returns the last place at which this piece can end. It is known to match from the start on.</summary>
        public int EndOf(string path, int start, ReadOnlySpan<bool> rest)
        {
            if (Kind == GlobPartKind.Literal)
            {
                return start + Text.Length;
            }

            var slash = Kind is GlobPartKind.AnyCharacter or GlobPartKind.AnySegment ? path.IndexOf('/', start) : -1;
            var end = slash < 0 ? path.Length : slash;
            while (end > start && !(rest[end] && (Kind != GlobPartKind.AnyFolders || path[end - 1] == '/')))
            {
                end--;
            }

            return end;
        }
    }
}
