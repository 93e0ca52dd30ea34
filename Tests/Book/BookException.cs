namespace Throttle.Testing.Book;

/// <summary>The engine and the account book disagree.</summary>
internal sealed class BookException(string message) : Exception(message)
{
    public static void Expect<T>(T expected, T actual, object subject, string what)
    {
        if (!EqualityComparer<T>.Default.Equals(expected, actual))
        {
            throw new BookException($"{subject}: {what} is {actual?.ToString() ?? "missing"}, but the book has {expected?.ToString() ?? "none"}");
        }
    }

    public static void ExpectBetween(long least, long most, long actual, object subject, string what)
    {
        if (actual < least || actual > most)
        {
            throw new BookException($"{subject}: {what} is {actual}, but the book has {least}{(least == most ? "" : $" to {most}")}");
        }
    }
}
