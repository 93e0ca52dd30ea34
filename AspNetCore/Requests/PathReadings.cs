using System.Text.RegularExpressions;
using Throttle.Core.Rules;
using static Throttle.Core.Text.PathText;

namespace Throttle.AspNetCore.Requests;

/// <summary>The paths that applications make of one target: <c>/a%2Fb</c> has one segment for some, and two for others.</summary>
/// <remarks>
/// An application takes or omits each of up to six steps. The bits of a reading's number select the steps.
/// The readings of a servlet container follow, which drops the parameters of each segment first.
/// </remarks>
internal sealed partial class PathReadings
{
    private const string Slash = "%2F";
    private const string Backslash = "%5C";

    private readonly List<Func<string, string>> _steps = [];
    private readonly string? _only;
    private readonly string _written = "";
    private readonly PathReadings? _withoutParameters;

    /// <param name="target">Any text that a client wrote.</param>
    /// <param name="encodedSlash">The application's reading of <c>%2F</c>; both count unless it is Keep or Split.</param>
    public PathReadings(string target, EncodedSlash encodedSlash = default)
    {
        var written = WithoutQuery(target);
        Fault = WrittenPath.TryRead(target, encodedSlash, out _only, out var fault) ? null : fault;

        // Rules drop the parameters of a normal path themselves. That is too late if they hide a dot segment or an encoded slash.
        if (written.Contains(';', StringComparison.Ordinal) && (Fault is not null || DotsOrSlash().IsMatch(written)))
        {
            _withoutParameters = new(WithoutParameters(written), encodedSlash);
        }

        if (Fault is null)
        {
            return;
        }

        _written = Escape().Replace(WithoutHost(written), escape => escape.Value.ToUpperInvariant());
        _written = _written.Replace("%2E", ".", StringComparison.Ordinal);
        if (encodedSlash == EncodedSlash.Split)
        {
            _written = SplitAt(Slash, _written);
        }

        var lenient = ReadLeniently(_written);
        var hasDots = lenient.Contains("..", StringComparison.Ordinal);
        var hasSlash = encodedSlash != EncodedSlash.Keep && lenient.Contains(Slash, StringComparison.Ordinal);
        var hasBackslash = lenient.Contains('\\', StringComparison.Ordinal);
        var hasAnyBackslash = hasBackslash || lenient.Contains(Backslash, StringComparison.Ordinal);

        // A parser of URLs takes the first two steps before anything is decoded.
        AddStep(hasBackslash, path => path.Replace('\\', '/'));
        AddStep(hasDots, WithoutDots);
        AddStep(lenient != _written, ReadLeniently);
        AddStep(hasSlash, path => SplitAt(Slash, path));
        AddStep(hasAnyBackslash, path => SplitAt(Backslash, path).Replace('\\', '/'));
        AddStep(hasDots, WithSingleSlashes);
    }

    /// <summary>Why the target has no normal form, as the rest of a sentence that starts with "which"; null if it has one.</summary>
    public string? Fault { get; }

    private int OwnCount => 1 << _steps.Count;

    /// <summary>Returns the number of readings, 1 to 128. Some of them may be equal.</summary>
    public int CountUnder(OtherSpellings spellings) =>
        OwnCount + (spellings.HasFlag(OtherSpellings.Parameters) ? _withoutParameters?.OwnCount ?? 0 : 0);

    /// <summary>Returns the different readings, first that of ASP.NET Core.</summary>
    public string[] ReadAll(OtherSpellings spellings)
    {
        var count = CountUnder(spellings);
        return count == 1 ? [Read(0)] : [.. Enumerable.Range(0, count).Select(Read).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Returns a reading in its normal form. Reading 0 is that of ASP.NET Core, and they repeat after the last.</summary>
    public string Read(int reading)
    {
        reading %= CountUnder(OtherSpellings.Parameters);
        if (reading >= OwnCount)
        {
            return _withoutParameters!.Read(reading - OwnCount);
        }

        if (_only is not null)
        {
            return _only;
        }

        var path = _written;
        foreach (var (bit, step) in _steps.Index())
        {
            if ((reading & (1 << bit)) != 0)
            {
                path = step(path);
            }
        }

        return NormalForm.PathOf(new(Decode(path)));
    }

    private void AddStep(bool matters, Func<string, string> step)
    {
        if (matters)
        {
            _steps.Add(step);
        }
    }

    private static string SplitAt(string escape, string path) => path.Replace(escape, "/", StringComparison.Ordinal);

    /// <summary>Drops control characters, and takes overlong UTF-8 for the character that it spells.</summary>
    private static string ReadLeniently(string path) => Control().Replace(Overlong().Replace(path, Shorten), "");

    private static string Shorten(Match overlong)
    {
        var high = Convert.ToInt32(overlong.Groups[1].Value, 16);
        var low = Convert.ToInt32(overlong.Groups[2].Value, 16) & 0x3F;
        return char.ToString((char)((high << 6) | low));
    }

    [GeneratedRegex(@"\.\.|%2[EeFf]")]
    private static partial Regex DotsOrSlash();

    [GeneratedRegex("%[0-9a-fA-F]{2}")]
    private static partial Regex Escape();

    [GeneratedRegex(@"%[01][0-9A-F]|%7F|%C2%[89][0-9A-F]|\p{Cc}")]
    private static partial Regex Control();

    [GeneratedRegex("(?:%C|%E0%8|%F0%80%8)([01])%([89AB][0-9A-F])")]
    private static partial Regex Overlong();
}
