namespace Throttle.Server.Replay;

/// <summary>Tells the values that a field can have from those that a wrong format has put there.</summary>
internal static class FieldSense
{
    /// <summary>Whether a value, as the log has it, makes no sense as this attribute.</summary>
    public static bool IsNonsense(string attribute, string value) => attribute switch
    {
        "ip" => !value.AsSpan().ContainsAny('.', ':') && value is not "localhost" && !AddressList.IsEntry(value),
        "host" => value.AsSpan().ContainsAny(", /\"") || !value.AsSpan().ContainsAnyExceptInRange('0', '9'),
        "method" => !value.All(letter => char.IsAsciiLetter(letter) || letter is '-' or '_'),

        // Without an answer, servers write 0, 000 or -1.
        "status" => value is not ("0" or "-1") && (value.Length != 3 || value.AsSpan().ContainsAnyExceptInRange('0', '9')),
        "user" => value.StartsWith("- ", StringComparison.Ordinal) || StartsWithAddress(value),
        "referer" or "agent" => StartsWithAddress(value),
        _ => false,
    };

    /// <summary>Whether a request line that cannot be split makes no sense. Servers log the rubbish that they receive, but answer it with an error.</summary>
    /// <param name="line">The request line.</param>
    /// <param name="status">The status of the answer, or null.</param>
    public static bool IsNonsenseRequest(string line, string? status) =>
        !line.StartsWith("- ", StringComparison.Ordinal) && status is null or ['2' or '3', _, _];

    private static bool StartsWithAddress(string value) => value.IndexOf(',', StringComparison.Ordinal) is > 0 and var comma
        ? AddressList.IsEntry(value[..comma])
        : AddressList.AddressOf(value) is not null;
}
