using Microsoft.AspNetCore.Builder;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Tests.AspNetCore.Templates;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>Support may name a GUID with capitals, which no key from a typed route value has.</summary>
public sealed class GuidKeyTests
{
    private const string Upper = "0F8FAD5B-D9CB-469F-A165-70867728950E";
    private const string Lower = "0f8fad5b-d9cb-469f-a165-70867728950e";

    [Theory]
    [InlineData("customer", Upper, "200", "GUID with capitals")]
    [InlineData("customer", Lower, "429", null)]
    [InlineData("customer|lower", Upper, "429", null)]
    public async Task Block_OfAGuid_AppliesOrIsNamedOnce(string part, string key, string status, string? warning)
    {
        await using var app = await StartAsync(Twice("path", "/c/{customer}", part), Map);

        await app.Rules.SetOverrideAsync(new("twice", key, new BlockSpec(), EditNote.Program));
        await app.Rules.SetOverrideAsync(new("twice", $"1{key[1..]}", new BlockSpec(), EditNote.Program));

        Assert.Equal(status, await app.AskAsync($"/c/{Upper}"));
        app.AssertLogged(warning);
    }

    [Fact]
    public async Task Credit_ForTheCapitalsOfAUsedKey_IsRefusedWithThatKey()
    {
        await using var app = await StartWithWalletAsync(ownAttribute: false);
        Assert.Equal("200 200 429", await app.StatusesAsync(3, $"/c/{Upper}"));

        var error = await Assert.ThrowsAsync<ArgumentException>(() => CreditAsync(app, Upper));
        await CreditAsync(app, Lower);

        Assert.Contains($"use '{Lower}'", error.Message, StringComparison.Ordinal);
        Assert.Equal("200 429", await app.StatusesAsync(2, $"/c/{Upper}"));
    }

    [Fact]
    public async Task Credit_ForTheCapitalsOfARequestsOwnAttribute_Pays()
    {
        await using var app = await StartWithWalletAsync(ownAttribute: true);
        Assert.Equal("200 200 429", await app.StatusesAsync(3, $"/c/{Upper}"));

        await CreditAsync(app, Upper);

        Assert.Equal("200 429", await app.StatusesAsync(2, $"/c/{Upper}"));
    }

    private static void Map(WebApplication app) => app.MapGet("/c/{customer:guid}", () => "in");

    private static async Task CreditAsync(TemplateApp app, string key) =>
        await app.Throttle.RunAsync("wallet", key, new CreditOp(1, "order"));

    private static async Task<TemplateApp> StartWithWalletAsync(bool ownAttribute)
    {
        var quota = Twice("path", "/c/{customer}", "customer");
        var app = await StartAsync(quota, Map, options => options.Attributes = ownAttribute ? _ => [("customer", Upper)] : null);
        await app.Rules.ReplaceAsync([quota with { Overflow = "wallet" }, LimitBy.Credits("wallet", 10, 0, "customer")]);
        return app;
    }
}
