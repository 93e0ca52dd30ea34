namespace Throttle.Core.Text;

/// <summary>Bytes are not text in their encoding. The message never repeats them, because they may be a secret.</summary>
/// <param name="line">The line of the first invalid byte, from 1.</param>
/// <param name="fault">The fault as the second half of a sentence, such as "is not valid UTF-8".</param>
internal sealed class InvalidTextException(long line, string fault) : IOException
{
    /// <summary>The line of the first invalid byte, from 1.</summary>
    public int Line { get; } = (int)Math.Min(line, int.MaxValue);

    /// <summary>The fault and the fix as a sentence, without the line.</summary>
    public string Reason { get; } = $"The text {fault}; save it as UTF-8.";

    public override string Message => $"line {Line}: {Reason}";
}
