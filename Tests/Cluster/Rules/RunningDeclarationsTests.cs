using Throttle.Core.Rules;
using Throttle.Grains.Rules;

namespace Throttle.Tests.Cluster.Rules;

public sealed class RunningDeclarationsTests
{
    private static readonly Rule Export = LimitBy.SlidingLog("export", 1, "1m", "user");
    private static readonly Declaration Old = Declaration.Of([Api(5), LimitBy.Unlimited("legacy")]);
    private static readonly Declaration New = Declaration.Of([Api(2), Export]);

    [Fact]
    public void Merge_OfTwoReleases_HasAllRules_AndTheNewerLimit()
    {
        var merge = new RunningDeclarations([Old.Id], [Old, Old, New]);

        Assert.Equal([.. New.Rules, Old.Rules[1]], merge.Merged.Rules);
        Assert.Equal([Old.Id, New.Id], merge.Seen);
        Assert.True(merge.HasNew);
    }

    [Fact]
    public void Merge_AfterARestartOfTheOldRelease_KeepsTheWinner()
    {
        var merge = new RunningDeclarations([Old.Id, New.Id], [New, Old]);

        Assert.Equal((New, false), (merge.Winner, merge.HasNew));
    }

    [Fact]
    public void Merge_WithoutTheNewerRelease_IsTheOlderOne_AndRemembersBoth()
    {
        var merge = new RunningDeclarations([Old.Id, New.Id], [Old]);

        Assert.Equal(Old.Id, merge.Merged.Id);
        Assert.Equal([Old.Id, New.Id], merge.Seen);
    }

    [Fact]
    public void Merge_AfterManyReleases_ForgetsOnlyTheOldestEndedOnes()
    {
        string[] ended = [.. Enumerable.Range(0, RunningDeclarations.MostEnded + 1).Select(number => $"{number}")];

        var merge = new RunningDeclarations([Old.Id, .. ended], [Old, New]);

        Assert.Equal([Old.Id, .. ended[1..], New.Id], merge.Seen);
    }

    [Fact]
    public void Complete_LeavesOutRenamedRules_AndThoseThatDoNotFit()
    {
        Rule[] newer = [Api(5) with { Id = "public", Buckets = "api" }, LimitBy.Credits("paid", 1, 1, "tenant")];
        var replacing = LimitBy.Unlimited("vip") with { InsteadOf = ["export"] };
        Rule[] older = [Api(5), Export with { Id = "quota", Overflow = "paid" }, replacing, Export, LimitBy.Credits("paid", 1, 1, "user")];

        Assert.Equal([.. newer, Export, replacing], RunningDeclarations.Complete(newer, older));
    }

    [Fact]
    public void Fingerprint_IsPinned_AndCoversEveryValue()
    {
        var mail = LimitBy.Queue("mail", 1, "1/s") with { Deliver = new() { Url = "https://user:one@example.com/" } };
        var other = mail with { Deliver = new() { Url = "https://user:two@example.com/" } };

        Assert.Equal("a9239f9291aac76c70283048", New.Id);
        Assert.NotEqual(Declaration.Of([mail]).Id, Declaration.Of([other]).Id);
    }

    private static Rule Api(int capacity) => LimitBy.TokenBucket("api", capacity, "1/h", "user");
}
