using System.Numerics;

namespace Throttle.Core.Rules.Patterns;

/// <summary>
/// The part of a glob from its first wildcard on. It is an automaton that reads each value once, without going back. Each character costs
/// one step for each live state, and a <c>**</c> removes all states before it.
/// </summary>
/// <remarks>
/// State i means that i characters of the pattern have matched. A wildcard is a loop on a state, for any character or for any character
/// except a slash. "Folders" are a loop for any character, followed by a slash that may be skipped.
/// </remarks>
internal sealed class Glob
{
    // One state more than the characters of the longest pattern, with 64 states in a word.
    private const int MaxWords = (RuleLimits.MaxPatternLength / 64) + 1;

    // In place of a character: any one but a slash.
    private const int AnyCharacter = -1;

    private readonly int[] _characters;
    private readonly Loop[] _loops;
    private readonly bool[] _canSkip;
    private readonly int _words;

    public Glob(List<GlobPart> parts)
    {
        var count = parts.Count(part => part.Kind is GlobPartKind.Literal or GlobPartKind.AnyCharacter or GlobPartKind.AnyFolders);
        _characters = new int[count];
        _loops = new Loop[count + 1];
        _canSkip = new bool[count + 1];
        _words = (count / 64) + 1;
        ArgumentOutOfRangeException.ThrowIfGreaterThan(_words, MaxWords);
        (Suffix, Middle) = FindTexts(parts);
        var state = 0;
        foreach (var part in parts)
        {
            switch (part.Kind)
            {
                case GlobPartKind.Literal:
                    _characters[state++] = part.Character;
                    break;
                case GlobPartKind.AnyCharacter:
                    _characters[state++] = AnyCharacter;
                    break;
                case GlobPartKind.AnySegment:
                    _loops[state] = (Loop)Math.Max((int)_loops[state], (int)Loop.Segment);
                    break;
                case GlobPartKind.AnyText:
                    _loops[state] = Loop.Text;
                    break;
                default:
                    _loops[state] = Loop.Text;
                    _canSkip[state] = true;
                    _characters[state++] = '/';
                    break;
            }
        }
    }

    private enum Loop
    {
        None,
        Segment,
        Text,
    }

    /// <summary>The suffix of every matching value.</summary>
    public string Suffix { get; }

    /// <summary>The longest text between two wildcards, or after the first. Every matching value contains it.</summary>
    public string Middle { get; }

    public bool IsMatch(ReadOnlySpan<char> value)
    {
        // Most values that do not match lack one of these texts, and searching for a text is far cheaper than the automaton.
        if (!value.EndsWith(Suffix) || !value.Contains(Middle, StringComparison.Ordinal))
        {
            return false;
        }

        Span<ulong> live = stackalloc ulong[MaxWords];
        Span<ulong> next = stackalloc ulong[MaxWords];
        live = live[.._words];
        next = next[.._words];
        live.Clear();
        var floor = 0;
        Enter(live, 0, ref floor);
        foreach (var c in value)
        {
            next.Clear();
            if (!Step(live, next, c, ref floor))
            {
                return false;
            }

            var previous = live;
            live = next;
            next = previous;
        }

        return (live[_words - 1] & Bit(_characters.Length)) != 0;
    }

    /// <summary>Returns the text after the last wildcard, and the longest text between two wildcards.</summary>
    private static (string Suffix, string Inner) FindTexts(List<GlobPart> parts)
    {
        var (inner, text) = ("", "");
        foreach (var part in parts)
        {
            if (part.Kind == GlobPartKind.Literal)
            {
                text += part.Character;
                continue;
            }

            inner = text.Length > inner.Length ? text : inner;
            text = "";
        }

        return (text, inner);
    }

    private static ulong Bit(int state) => 1UL << (state & 63);

    /// <summary>Reads one character. Returns false when no state is left.</summary>
    private bool Step(ReadOnlySpan<ulong> live, Span<ulong> next, char c, ref int floor)
    {
        // States before the last "any text" are not needed: everything that they could still match, that state can match, too.
        var from = floor;
        var isAlive = false;
        for (var word = from / 64; word < live.Length; word++)
        {
            for (var bits = live[word]; bits != 0; bits &= bits - 1)
            {
                var state = (word * 64) + BitOperations.TrailingZeroCount(bits);
                if (state < from)
                {
                    continue;
                }

                if (_loops[state] == Loop.Text || (_loops[state] == Loop.Segment && c != '/'))
                {
                    next[word] |= Bit(state);
                    isAlive = true;
                }

                if (state < _characters.Length && (_characters[state] == c || (_characters[state] == AnyCharacter && c != '/')))
                {
                    Enter(next, state + 1, ref floor);
                    isAlive = true;
                }
            }
        }

        return isAlive;
    }

    private void Enter(Span<ulong> states, int state, ref int floor)
    {
        while (true)
        {
            states[state / 64] |= Bit(state);
            if (_loops[state] == Loop.Text)
            {
                floor = Math.Max(floor, state);
            }

            if (!_canSkip[state])
            {
                return;
            }

            state++;
        }
    }
}
