namespace Throttle.Core.Failures;

/// <summary>
/// The reason why a limit could not be checked, in the only form that leaves the process: one of a fixed list of reasons, and an id. The
/// log of the process has the details under the same id.
/// </summary>
/// <remarks>All protocols return only this, so that no answer reveals addresses, storage keys or stack traces.</remarks>
public sealed record Failure
{
    private const string IdStart = " (failure ";
    private const string IdEnd = ").";

    private static readonly FailureReason[] Reasons = Enum.GetValues<FailureReason>();

    private Failure(FailureReason reason, string? id) => (Reason, Id) = (reason, id);

    /// <summary>How long a caller should wait before it asks again: 1 second, because nobody knows when a failure ends.</summary>
    public static TimeSpan RetryAfter { get; } = TimeSpan.FromSeconds(1);

    /// <summary>The reason.</summary>
    public FailureReason Reason { get; }

    /// <summary>Twelve hexadecimal digits that also appear in the log; null when the log has no details.</summary>
    public string? Id { get; }

    /// <summary>
    /// Whether the call may have taken effect all the same. Throttle takes such a call back where it can. To be certain, repeat the call with the
    /// same id: it then has exactly one effect.
    /// </summary>
    public bool IsOutcomeUnknown => Reason is FailureReason.NoAnswer or FailureReason.OwnerUnreachable or FailureReason.Storage or FailureReason.Internal;

    /// <summary>Creates a failure without an id, when there are no details to log.</summary>
    public static Failure Of(FailureReason reason) => new(reason, null);

    /// <summary>Creates a failure with a new id. The caller must log it with that id; see <see cref="FailureLog"/>.</summary>
    public static Failure WithNewId(FailureReason reason) => new(reason, Guid.NewGuid().ToString("N")[..12]);

    /// <summary>
    /// Reads the text of <see cref="ToString"/>. Any other text may contain details that must not be revealed, so it becomes
    /// <see cref="FailureReason.Internal"/> without an id.
    /// </summary>
    public static Failure Parse(string? text) => TryParse(text) ?? new(FailureReason.Internal, null);

    /// <summary>Reads the text of <see cref="ToString"/>; null for any other text.</summary>
    public static Failure? TryParse(string? text)
    {
        foreach (var reason in Reasons)
        {
            var sentence = SentenceOf(reason);
            if (text is not null && text.StartsWith(sentence, StringComparison.Ordinal))
            {
                var rest = text.AsSpan(sentence.Length);
                return rest is "." ? new(reason, null)
                    : rest.StartsWith(IdStart) && rest.EndsWith(IdEnd) && rest[IdStart.Length..^IdEnd.Length] is { Length: 12 } id
                        && !id.ContainsAnyExcept("0123456789abcdef") ? new(reason, id.ToString())
                    : null;
            }
        }

        return null;
    }

    /// <summary>Returns the reason and the id as one sentence, such as <c>The storage failed (failure 0a1b2c3d4e5f).</c></summary>
    public override string ToString() => SentenceOf(Reason) + (Id is null ? "." : IdStart + Id + IdEnd);

    private static string SentenceOf(FailureReason reason) => reason switch
    {
        FailureReason.NoAnswer => "The limit's owner gave no answer in time",
        FailureReason.OwnerUnreachable => "The limit's owner cannot be reached",
        FailureReason.Overloaded => "The limit's owner has too many callers",
        FailureReason.NotConnected => "The cluster cannot be reached",
        FailureReason.Storage => "The storage failed",
        FailureReason.RulesDiffer => "The rules are changing",
        FailureReason.NoRoom => "There is no room for a new bucket",
        FailureReason.Upgrading => "This call works once every server of the cluster is upgraded",
        FailureReason.CallsRejected => "A grain call filter rejects the calls between silos",
        _ => "The limit could not be checked",
    };
}
