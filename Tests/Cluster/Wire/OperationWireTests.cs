using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Tests.Cluster.Wire;

/// <summary>Operations on buckets, and their answers, as numbers.</summary>
/// <remarks>Two versions of a cluster's silos understand one another as long as the names and the order of the numbers stay.</remarks>
public sealed class OperationWireTests
{
    private static readonly Guid Lease = new("0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0");
    private static readonly Grant Granted = new(3, 100, 200, Lease);
    private static readonly LimiterDecision Allowed = LimiterDecision.Allowed(10, 4, 5, 60, Granted);

    [Fact]
    public void Answers_ThereAndBack_AreTheSame()
    {
        Same(new PeekOp(1), Allowed);
        Same(new PeekOp(1), LimiterDecision.Refused(10, 2, 7, 80));
        Same(new PeekOp(1), LimiterDecision.TooLarge(10, 2, 80));
        Same(new ReturnOp(Granted), new(false, LimiterDecision.Refused(10, 0, 1, 1)));
        Same(new StartOp(Granted, 0), StartAnswer.Started(0));
        Same(new StartOp(Granted, 0), StartAnswer.Unspaced);
        Same(new StartOp(Granted, 0), StartAnswer.Wait(1));
        Same(new StartOp(Granted, 0), StartAnswer.Expired);
        Same(new RenewOp(Lease), Ticks.MaxInstant);
        Same(new FactorOp(null), Factor.Max);
        Same(new HoldersOp(), new(7, [new(1, 50), new(3, 60)]));
    }

    [Theory]
    [InlineData("peek", new long[] { -1, 0 }, "permits is -1; use 0 to")]
    [InlineData("peek", new long[] { 1, -1 }, "maxWait is negative; use 0 to")]
    [InlineData("return", new long[] { 9007199254740993, 0, 0, 0, 0 }, "permits is 9007199254740993; use 0 to")]
    [InlineData("start", new long[] { 1, -5, 0, 0, 0, 0 }, "The grant's instant is -5; use 0 to")]
    [InlineData("started", new long[] { 1, 5, 0, 0, 0, -1 }, "ago is negative; use 0 to")]
    [InlineData("factor", new long[] { 1, -1 }, "billionths is -1; use 0 to")]
    public void ToOp_NumberOutOfRange_ThrowsNamingValueAndRange(string name, long[] numbers, string message) =>
        Assert.Contains(message, Assert.Throws<ArgumentOutOfRangeException>(() => new OpWire(name, numbers, []).ToOp()).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("peek", new long[] { 1 }, "ends after 1 numbers")]
    [InlineData("reset", new long[] { 1 }, "1 numbers and 0 texts")]
    [InlineData("double", new long[0], "use one of peek, return, renew")]
    public void ToOp_NotWhatThisVersionKnows_ThrowsAndSaysWhat(string name, long[] numbers, string message) =>
        Assert.Contains(message, Assert.Throws<FormatException>(() => new OpWire(name, numbers, []).ToOp()).Message, StringComparison.Ordinal);

    private static void Same<TResult>(IBucketOp<TResult> op, TResult result) =>
        Assert.Equal(result, OpReply.Of(op, result, 1).ToAnswer(op).Value);
}
