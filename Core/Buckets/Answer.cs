using Throttle.Core.Failures;

namespace Throttle.Core.Buckets;

/// <summary>A bucket's answer, or the reason why there is none.</summary>
/// <typeparam name="TResult">
/// The answer's type: <see cref="Limiters.LimiterDecision"/>, or the result of an <see cref="IBucketOp{TResult}"/>.
/// </typeparam>
public readonly record struct Answer<TResult>
{
    /// <summary>Creates an answer.</summary>
    public Answer(in TResult value) => Value = value;

    private Answer(Failure? error, bool isStale) => (Error, IsStale) = (error, isStale);

    /// <summary>The rule changed or was removed during the call. Nothing was done; ask again under the current rules.</summary>
    public static Answer<TResult> Stale { get; } = new(null, isStale: true);

    /// <summary>The answer; the default value when there is none.</summary>
    public TResult? Value { get; }

    /// <summary>The reason why the bucket could not be asked, or null.</summary>
    public Failure? Error { get; }

    /// <summary>Whether this is <see cref="Stale"/>.</summary>
    public bool IsStale { get; }

    /// <summary>Whether the bucket answered.</summary>
    public bool IsAnswered => Error is null && !IsStale;

    /// <summary>The answer, <c>stale: the rule changed</c>, or the reason why there is none.</summary>
    public override string ToString() => IsStale ? "stale: the rule changed" : Error?.ToString() ?? $"{Value}";

    /// <summary>Returns the same reason for a call that should have had another type of answer. There must be no answer.</summary>
    internal Answer<TOther> Without<TOther>() => IsStale ? Answer<TOther>.Stale : Answer<TOther>.Failed(Error!);

    /// <summary>Creates the result of a call that got no answer; see <see cref="Failure.IsOutcomeUnknown"/>.</summary>
    public static Answer<TResult> Failed(Failure error) => new(error, isStale: false);
}
