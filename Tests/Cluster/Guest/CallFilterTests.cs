using Throttle.Client;
using Throttle.Client.Filters;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Client;

namespace Throttle.Tests.Cluster.Guest;

/// <summary><see cref="ThrottleAttribute"/> on the application's grains.</summary>
public sealed class CallFilterTests(KitCluster cluster) : IClassFixture<KitCluster>, IAsyncLifetime
{
    private interface IFaulty
    {
        [Throttle(" ")]
        void NoRule();

        [Throttle("a", Cost = 0)]
        void Free();

        [Throttle("a", KeyParameter = "usr")]
        void Misspelled(string user);

        [Throttle("a", KeyParameter = "user")]
        void NoText(byte[] user);

        [Throttle("a", Key = "", KeyContext = "b")]
        void TwoKeys();

        [Throttle("a", MaxWait = "soon")]
        void NoDuration();

        [Throttle("a", AttributeParameters = ["pln"])]
        void MisspelledAttribute(string plan);

        [Throttle("a", Attributes = ["pro"])]
        void NoValue();

        [Throttle("a", Attributes = ["plan=pro"], AttributeContexts = ["plan"])]
        void TwoSources();

        void OfClass();
    }

    public async Task InitializeAsync()
    {
        Rule[] rules = [LimitBy.TokenBucket("orders", 4, "1/m", "shop"), LimitBy.TokenBucket("searches", 1, "1/m", "user"), LimitBy.Concurrency("exports", 3, "1m")];
        await Task.WhenAll(rules.Select(rule => cluster.Client.GetRules().SetAsync(rule).AsTask()));
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Call_BeyondTheLimitOfItsGrain_DoesNotRunAndTellsWhenToRetry()
    {
        Assert.Equal((1, 2), (await Shop(42).OrderAsync(), await Shop(42).OrderAsync()));

        var refusal = await Assert.ThrowsAsync<ThrottleRefusedException>(Shop(42).OrderAsync);

        Assert.Equal(("orders", "42", TimeSpan.FromMinutes(2)), (refusal.Decision.Rule?.Id, refusal.Decision.Key, refusal.RetryAfter));
        Assert.Equal((2, 1), (await Shop(42).CountAsync(), await Shop(43).OrderAsync()));
        cluster.Kit.Clock.Advance(refusal.RetryAfter);
        Assert.Equal(3, await Shop(42).OrderAsync());
    }

    [Theory]
    [InlineData("ada", true)]
    [InlineData("bob", false)]
    [InlineData(null, true)]
    public async Task Key_FromAParameter_IsSharedByAllGrains(string? user, bool hasKeyAttribute)
    {
        await cluster.Client.GetRules().SetAsync(LimitBy.TokenBucket("searches", 1, "1/m") with { Key = hasKeyAttribute ? ["user"] : [] });
        await Shop(1).SearchAsync("hats", user);

        Assert.Equal(user ?? "", (await Assert.ThrowsAsync<ThrottleRefusedException>(() => Shop(2).SearchAsync("caps", user))).Decision.Key);
    }

    [Fact]
    public async Task Attributes_FromParametersTheContextOrConstants_ChooseThePlanAndTheCost()
    {
        await ClientExamples.SetPlansAsync(cluster.Client);

        await Shop(1).TranslateAsync("ada", "pro", 5_000);
        await Shop(1).TranslateAsync("bob", null, 1_000);
        RequestContext.Set("plan", "pro");
        await Shop(1).SummarizeAsync("ada");

        Assert.Equal(44_900, await RemainingAsync("words", "ada"));
        await Assert.ThrowsAsync<ThrottleRefusedException>(() => Shop(1).TranslateAsync("bob", null, 1));
        await Assert.ThrowsAsync<ThrottleRefusedException>(() => Shop(1).TranslateAsync("eve", "banned", 1));
    }

    [Fact]
    public async Task Start_WithARuleThatDoesNotExist_Warns()
    {
        await using var application = new ApplicationCluster(LimitBy.TokenBucket("orders", 4, "1/m", "shop"), LimitBy.TokenBucket("serches", 4, "1/m", "user"));

        await application.StartAsync(silo => application.AddThrottle(silo.AddThrottleCallFilter()));

        Assert.Contains(application.Warnings, line => line.Contains("ShopGrain.SearchAsync", StringComparison.Ordinal) && line.Contains("serches", StringComparison.Ordinal));
        Assert.DoesNotContain(application.Warnings, line => line.Contains("OrderAsync", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Methods_GenericOrStreaming_AreChargedOncePerCall()
    {
        RequestContext.Set("tenant", "acme");

        Assert.Equal((1, "a", 500), (await Shop(5).EchoAsync(1), await Shop(5).EchoAsync("a"), await Shop(5).ListAsync().CountAsync()));

        Assert.Equal((2, 3), (await RemainingAsync("orders", "acme"), await RemainingAsync("orders", "5")));
    }

    [Fact]
    public async Task Place_OfAConcurrencyRuleWithoutKey_IsHeldUntilTheCallReturnsOrThrows()
    {
        Assert.Equal(2, await Shop(6).ExportAsync(fails: false));
        await Assert.ThrowsAsync<InvalidOperationException>(() => Shop(7).ExportAsync(fails: true));

        Assert.Equal(3, await RemainingAsync("exports", ""));
    }

    [Theory]
    [InlineData(nameof(IFaulty.NoRule), "the rule is empty")]
    [InlineData(nameof(IFaulty.Free), "Cost is 0")]
    [InlineData(nameof(IFaulty.Misspelled), "there is no parameter 'usr'")]
    [InlineData(nameof(IFaulty.NoText), "the parameter 'user' has no text")]
    [InlineData(nameof(IFaulty.TwoKeys), "use only one")]
    [InlineData(nameof(IFaulty.NoDuration), "MaxWait")]
    [InlineData(nameof(IFaulty.MisspelledAttribute), "there is no parameter 'pln'")]
    [InlineData(nameof(IFaulty.NoValue), "the attribute 'pro' has no name or no value")]
    [InlineData(nameof(IFaulty.TwoSources), "the attribute 'plan' has several sources")]
    [InlineData(nameof(IFaulty.OfClass), "Cost is -1")]
    public void Attribute_Invalid_IsRefusedWithItsMethod(string method, string fault) => Assert.StartsWith(
        $"[Throttle] on Faulty.{method}: {fault}",
        Assert.Throws<OrleansConfigurationException>(() => ThrottledMethod.Find(typeof(Faulty), typeof(IFaulty).GetMethod(method)!)).Message,
        StringComparison.Ordinal);

    private IShopGrain Shop(long id) => cluster.Client.GetGrain<IShopGrain>(id);

    private async Task<long> RemainingAsync(string rule, string key) => (await cluster.Client.GetTokenBucket(rule, key).GetStateAsync()).Remaining;

    [Throttle("a", Cost = -1)]
    private abstract class Faulty : IFaulty
    {
        public abstract void NoRule();

        public abstract void Free();

        public abstract void Misspelled(string user);

        public abstract void NoText(byte[] user);

        public abstract void TwoKeys();

        public abstract void NoDuration();

        public abstract void MisspelledAttribute(string plan);

        public abstract void NoValue();

        public abstract void TwoSources();

        public abstract void OfClass();
    }
}
