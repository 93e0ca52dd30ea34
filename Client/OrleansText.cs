namespace Throttle.Client;

/// <summary>Removes the keys of clients from the messages of Orleans, which name the grain of a call.</summary>
internal static class OrleansText
{
    // The end of the types of both bucket grains. A key can hold any character, so nothing tells where it ends.
    private const string BeforeKey = "-bucket/";

    public static string WithoutKeys(string text)
    {
        var place = text.IndexOf(BeforeKey, StringComparison.Ordinal);
        return place < 0 ? text : $"{text[..place]}{BeforeKey}*";
    }

    /// <summary>Returns the exception itself, unless it shows a key.</summary>
    public static Exception WithoutKeys(Exception e) =>
        e.ToString().Contains(BeforeKey, StringComparison.Ordinal) ? new OrleansException(Of(e)) : e;

    /// <summary>Returns the type and the message of an exception, without its stack trace.</summary>
    public static string Of(Exception e) => $"{e.GetType().Name}: {WithoutKeys(e.Message)}";
}
