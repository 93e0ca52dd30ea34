using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Fields;

namespace Throttle.Grains.Interfaces.Operations;

/// <summary>The result of an operation on a bucket. Its row in <see cref="OpRows"/> defines the order of the numbers.</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.OpReply")]
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct OpReply
{
    /// <summary>Creates the reply for an operation that has run.</summary>
    /// <param name="result">The packed result.</param>
    /// <param name="rulesVersion">The version of the rules that the owner used.</param>
    public OpReply(PackWriter result, long rulesVersion)
    {
        ArgumentNullException.ThrowIfNull(result);
        (Numbers, Texts, RulesVersion) = (result.Numbers, result.Texts, rulesVersion);
    }

    /// <summary>The kind of answer. There is a result only when it is <see cref="BucketStatus.Answered"/>.</summary>
    [Id(0)]
    public BucketStatus Status { get; init; }

    /// <summary>The numbers of the result.</summary>
    [Id(1)]
    public long[]? Numbers { get; init; }

    /// <summary>The texts of the result.</summary>
    [Id(2)]
    public string?[]? Texts { get; init; }

    /// <summary>The version of the rules that the owner used.</summary>
    [Id(3)]
    public long RulesVersion { get; init; }

    /// <summary>
    /// The reason why there is no answer, as the text of a <see cref="Failure"/>. Null unless the status is
    /// <see cref="BucketStatus.Failed"/>.
    /// </summary>
    [Id(4)]
    public string? Error { get; init; }

    /// <summary>Creates a reply from a result that is known without running the operation.</summary>
    public static OpReply Of<TResult>(IBucketOp<TResult> op, TResult result, long rulesVersion)
    {
        var pack = new PackWriter();
        OpRows.Of(op).WriteResult(result, pack);
        return new(pack, rulesVersion);
    }

    /// <summary>Creates the reply when the bucket could not be asked.</summary>
    public static OpReply FromUnasked(BucketReply reply) =>
        new() { Status = reply.Status, RulesVersion = reply.RulesVersion, Error = reply.Error };

    /// <summary>Converts the reply to an answer.</summary>
    public Answer<TResult> ToAnswer<TResult>(IBucketOp<TResult> op) => Status switch
    {
        BucketStatus.Answered => new(OpRows.Of(op).ReadResult(new(Numbers ?? [], Texts ?? []))),
        BucketStatus.Stale => Answer<TResult>.Stale,
        _ => Answer<TResult>.Failed(Failure.Parse(Error)),
    };
}
