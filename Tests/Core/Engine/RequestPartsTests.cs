using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>One request for the buckets of several.</summary>
public sealed class RequestPartsTests
{
    private static readonly Rule ByPath = LimitBy.FixedWindow("by-path", 1, "1h", "path");
    private static readonly Rule ForAll = LimitBy.FixedWindow("for-all", 10, "1h");

    [Fact]
    public async Task Reserve_TwoKeysOfOneRule_CountsEachBucketOnce()
    {
        await using var throttle = Start(ByPath, ForAll);

        var decision = await throttle.ReserveAsync(Paths("a", "b", "a"));

        Assert.Equal([("by-path", "a", 0L), ("by-path", "b", 0L), ("for-all", "", 9L)], decision.Rules.Select(StateOf));
    }

    [Fact]
    public async Task Reserve_OneKeyRefuses_TakesNothingFromTheOthers()
    {
        await using var throttle = Start(ByPath, ForAll);
        await throttle.ReserveAsync(Paths("b"));

        var decision = await throttle.ReserveAsync(Paths("a", "b"));

        Assert.Equal((false, "b"), (decision.IsAllowed, decision.Key));
        Assert.Equal([("by-path", "a", 1L), ("by-path", "b", 0L), ("for-all", "", 9L)], decision.Rules.Select(StateOf));
    }

    [Fact]
    public async Task Reserve_KeyOfALaterPartOverflows_ChargesTheTargetOfThatKey()
    {
        var extra = LimitBy.Credits("extra", 5, 5, "path") with { OnlyByName = true };
        await using var throttle = Start(ByPath with { Overflow = "extra" }, extra);
        await throttle.ReserveAsync(Paths("b"));

        var decision = await throttle.ReserveAsync(Paths("a", "b"));

        Assert.Equal((true, "extra"), (decision.IsAllowed, decision.PaidBy));
        Assert.Equal([("by-path", "a", 0L), ("by-path", "b", 0L), ("extra", "b", 4L)], decision.Rules.Select(StateOf));
    }

    [Fact]
    public async Task Reserve_SameKeysInOppositeOrderOnManyThreads_Ends()
    {
        await using var throttle = Start(LimitBy.FixedWindow("by-path", 3_000, "1h", "path"));
        string[] keys = [.. Enumerable.Range(0, 8).Select(number => $"{number}")];

        ThrottleRequest[] requests = [Paths(keys), Paths([.. keys.Reverse()])];
        int CountAllowed(ThrottleRequest request) =>
            Enumerable.Range(0, 2_000).Count(_ => throttle.ReserveAsync(request).AsTask() is { IsCompleted: true, Result.IsAllowed: true });

        var threads = requests.Select(request => Task.Run(() => CountAllowed(request)));

        Assert.Equal(3_000, (await Task.WhenAll(threads).WaitAsync(Patience.OfTest)).Sum());
    }

    private static LocalThrottle Start(params Rule[] rules) =>
        new(rules, new LocalThrottleOptions { TimeProvider = new VirtualTimeProvider(DateTimeOffset.UnixEpoch) });

    private static ThrottleRequest Paths(params string[] paths) =>
        ThrottleRequest.AllOf([.. paths.Select(path => new ThrottleRequest([("path", path)]))]);

    private static (string, string, long) StateOf(RuleDecision answer) => (answer.Rule.Id, answer.Key, answer.Limiter.Remaining);
}
