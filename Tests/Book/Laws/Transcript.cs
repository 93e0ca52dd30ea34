namespace Throttle.Testing.Book.Laws;

/// <summary>The result of one run of a history.</summary>
public sealed class Transcript
{
    /// <summary>The exception that ended the run, in words; null if the run is complete.</summary>
    public string? Error { get; set; }

    /// <summary>The answers in words, by the instants of their steps.</summary>
    internal SortedDictionary<DateTimeOffset, string> Answers { get; } = [];

    /// <summary>The first violation of each law that one run can show.</summary>
    internal Dictionary<Law, string> Violations { get; } = [];
}
