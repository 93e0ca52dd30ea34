using System.Text;
using Throttle.Core.Limiters;

namespace Throttle.Core.Inline;

/// <content>Validation.</content>
public readonly partial record struct InlineCall
{
    /// <summary>The maximum length of a space, in characters.</summary>
    public const int MaxSpaceLength = 64;

    /// <summary>The maximum length of a key, in bytes of UTF-8: 1 KiB.</summary>
    public const int MaxKeyBytes = 1024;

    /// <summary>The maximum number of spaces in one process. Each protocol uses one.</summary>
    public const int MaxSpaces = 100;

    private const int MaxBytesPerUnit = 3;

    /// <summary>The name under which a space appears in usage, next to the rules: <c>inline/redis</c>. No rule can have this id.</summary>
    public static string CountedAs(string space) => $"inline/{space}";

    /// <summary>Throws if the permits or the action are out of range. These checks are cheap enough for every call.</summary>
    /// <exception cref="ArgumentException">A value is out of range; the message names it and the range.</exception>
    public void CheckNumbers()
    {
        if (Permits is < 0 or > Limits.MaxPermits
            || Action is < InlineAction.Take or > InlineAction.Forget
            || (Limit is null && NeedsLimit))
        {
            ThrowNumbers();
        }
    }

    /// <summary>Throws if the space or the key is out of range.</summary>
    /// <exception cref="ArgumentException">A value is out of range; the message names it and the range.</exception>
    public void CheckNames()
    {
        if (!IsSpace(Space))
        {
            throw new ArgumentException(
                $"The space is '{ShownText.Of(Space)}'; use 1 to {MaxSpaceLength} of the characters a-z, 0-9 and -.", nameof(Space));
        }

        ArgumentNullException.ThrowIfNull(Key);
        if (Key.Length > MaxKeyBytes / MaxBytesPerUnit && Encoding.UTF8.GetByteCount(Key) is > MaxKeyBytes and var bytes)
        {
            throw new ArgumentException($"The key is {bytes} bytes long in UTF-8; use 0 to {MaxKeyBytes}.", nameof(Key));
        }

        // In a cluster, keys that differ only in unpaired surrogates would be the same key.
        if (Rules.Patterns.PatternText.HasHalfCharacter(Key))
        {
            throw new ArgumentException($"The key '{ShownText.Of(Key)}' holds half a character.", nameof(Key));
        }
    }

    private void ThrowNumbers()
    {
        if (NeedsLimit)
        {
            ArgumentNullException.ThrowIfNull(Limit);
        }

        if (Permits is < 0 or > Limits.MaxPermits)
        {
            throw new ArgumentOutOfRangeException(nameof(Permits), Permits, $"The permits are {Permits}; use 0 to {Limits.MaxPermits}.");
        }

        throw new ArgumentOutOfRangeException(nameof(Action), Action, $"The action is {Action}; use one of {string.Join(", ", Enum.GetNames<InlineAction>())}.");
    }

    internal static bool IsSpace(string? name) =>
        name is { Length: > 0 and <= MaxSpaceLength } && !name.AsSpan().ContainsAnyExcept("abcdefghijklmnopqrstuvwxyz0123456789-");
}
