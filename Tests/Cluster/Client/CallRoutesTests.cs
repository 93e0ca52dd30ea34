using Throttle.Client.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;

namespace Throttle.Tests.Cluster.Client;

public sealed class CallRoutesTests
{
    private static readonly RuleSet Rules = new([
        LimitBy.TokenBucket("memory", 1, "1/s", "user"),
        LimitBy.TokenBucket("stored", 1, "1/d", "user"),
        LimitBy.Credits("balance", 10, 0, "user"),
    ]);

    [Theory]
    [InlineData(1, "memory warm", true, "Bypass Immediate Grain")]
    [InlineData(1, "memory cold", true, "Bypass Shared Grain")]
    [InlineData(1, "stored warm", true, "Bypass Immediate Grain")]
    [InlineData(1, "stored cold", true, "Bypass Grain")]
    [InlineData(2, "stored cold", true, "Shared Grain")]
    [InlineData(4, "stored warm", true, "Immediate Shared Grain")]
    [InlineData(4, "balance cold", true, "Grain")]
    [InlineData(4, "balance warm", true, "Grain")]
    [InlineData(4, "memory warm waiting", true, "Grain")]
    [InlineData(3, "memory warm return", true, "Grain")]
    [InlineData(4, "memory warm return", true, "Split Grain")]
    [InlineData(1, "memory cold", false, "Grain")]
    [InlineData(3, "memory cold", false, "Grain")]
    [InlineData(4, "memory cold", false, "Split Grain")]
    [InlineData(4, "memory warm", false, "Grain")]
    [InlineData(0, "memory cold", true, "Grain")]
    public void Choose_NamesTheRoutesInTheirOrder(int buckets, string kind, bool isRemote, string expected)
    {
        RemoteCall[] calls = [.. Enumerable.Range(0, buckets).Select(_ => CallOf(kind))];

        var routes = Enum.GetValues<CallRoute>().Select(from => CallRoutes.Choose(calls, isRemote, from));

        Assert.Equal(expected, string.Join(' ', routes.Distinct()));
    }

    [Fact]
    public void CallsOn_LetsNoCallOvertakeOneThatTheRouteCannotCarry()
    {
        var first = CallOf("memory warm");
        first.Next = CallOf("memory warm waiting");
        first.Next.Next = CallOf("memory warm");

        Assert.Equal([first], CallRoutes.CallsOn(CallRoute.Immediate, [first]));
    }

    private static RemoteCall CallOf(string kind)
    {
        var words = kind.Split(' ');
        var bucket = new KnownBucket(null!);
        bucket.Learn(new() { Owner = words[1] == "warm" ? 7 : 0 });
        return new(bucket, new(Rules, Rules.IndexOf(words[0]), "42", 1))
        {
            MaxWaitTicks = words[^1] == "waiting" ? 1 : 0,
            Return = words[^1] == "return" ? new ReturnOp(default) : null,
        };
    }
}
