namespace Throttle.Testing.Book.Laws;

/// <summary>One event of a history.</summary>
internal abstract record HistoryStep
{
    /// <summary>The instant of the step, which no other step has. It stays the same when other steps are left out.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>The process that makes the call.</summary>
    public int Caller { get; init; }

    protected abstract string Text { get; }

    /// <returns>The answer that other runs must get, too; null if the step has none.</returns>
    public abstract Task<string?> RunAsync(HistoryRun run);

    public sealed override string ToString() => $"{History.Format(At)}  {Text}";
}
