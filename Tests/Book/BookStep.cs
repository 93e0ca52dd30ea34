namespace Throttle.Testing.Book;

/// <summary>One step of a sequence. It acts on the engine, checks the answer, and enters the effect in the book.</summary>
internal abstract record BookStep
{
    /// <summary>Chooses the process that calls.</summary>
    public int Caller { get; init; }

    public Trouble Trouble { get; init; }

    /// <summary>Whether the caller does not repeat a failed call, if the engine promises that such a call costs nothing.</summary>
    public bool GivesUp { get; init; }

    protected abstract string Text { get; }

    /// <returns>Whether the step applied. A settlement needs an earlier hold, for example.</returns>
    /// <exception cref="BookException">The engine and the book disagree.</exception>
    public abstract Task<bool> RunAsync(BookRun run);

    public sealed override string ToString() => Trouble == Trouble.None ? Text : $"{Text} [{Trouble}{(GivesUp ? ", gives up" : "")}]";

    /// <summary>Picks an item by counting back from the newest, around and around; the default if there is none.</summary>
    protected static T? Pick<T>(IEnumerable<T> items, int back) => items.ToArray() is { Length: > 0 } all ? all[^(1 + (back % all.Length))] : default;
}
