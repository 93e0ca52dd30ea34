using System.ComponentModel;

namespace Throttle.Core.Fields;

/// <summary>Reads the values of a <see cref="PackWriter"/>, in the same order.</summary>
/// <exception cref="FormatException">The numbers or the texts are missing, as in a damaged record.</exception>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PackReader(long[] numbers, string?[] texts)
{
    private readonly long[] _numbers = numbers ?? throw new FormatException("The pack has no numbers.");
    private readonly string?[] _texts = texts ?? throw new FormatException("The pack has no texts.");
    private int _number;
    private int _text;

    /// <summary>Whether the next field must exist. Only fields of later versions may be missing at the end.</summary>
    public bool IsRequired { get; set; }

    /// <summary>Reads the next number; false when there is none.</summary>
    /// <exception cref="FormatException">There is none, and it is required.</exception>
    public bool TryNumber(out long number)
    {
        var has = _number < _numbers.Length;
        if (!has && IsRequired)
        {
            throw new FormatException($"The pack ends after {_numbers.Length} numbers.");
        }

        number = has ? _numbers[_number++] : 0;
        return has;
    }

    /// <summary>Reads the next number.</summary>
    /// <exception cref="FormatException">There is none.</exception>
    public long Number() => TryNumber(out var number) ? number : throw new FormatException($"The pack ends after {_numbers.Length} numbers.");

    /// <summary>Reads the next text; false when there is none.</summary>
    public bool TryText(out string? text)
    {
        var has = _text < _texts.Length;
        text = has ? _texts[_text++] : null;
        return has;
    }

    /// <summary>Reads the next text, which must not be null.</summary>
    /// <exception cref="FormatException">There is none.</exception>
    public string Text() => TryText(out var text) && text is not null ? text : throw new FormatException($"The pack lacks a text after {_texts.Length}.");

    /// <summary>Reads the number of items that follow.</summary>
    /// <exception cref="FormatException">It is negative, or larger than the pack.</exception>
    public int Count() => Number() is >= 0 and var count && count <= _numbers.Length + _texts.Length
        ? (int)count
        : throw new FormatException("The pack holds a count that cannot be.");

    /// <summary>Reads a list of texts.</summary>
    public ValueList<string> TextList() => [.. Enumerable.Range(0, Count()).Select(_ => Text())];

    /// <summary>Throws when some values were not read.</summary>
    /// <exception cref="FormatException">A newer version has written more fields.</exception>
    public void End()
    {
        if (_number != _numbers.Length || _text != _texts.Length)
        {
            throw new FormatException(
                $"The pack has {_numbers.Length - _number} numbers and {_texts.Length - _text} texts that this version of Throttle does not know.");
        }
    }

    /// <summary>Reads what <see cref="PackWriter.TryAddExtension"/> wrote; false if the pack continues with something else.</summary>
    internal bool TryExtension(string name)
    {
        if (_numbers.AsSpan(_number) is not [PackWriter.ExtensionMark, ..]
            || _texts.AsSpan(_text) is not [var next, ..]
            || !string.Equals(next, name, StringComparison.Ordinal))
        {
            return false;
        }

        (_number, _text) = (_number + 1, _text + 1);
        return true;
    }
}
