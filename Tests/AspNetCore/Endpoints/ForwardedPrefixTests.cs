using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Tests.AspNetCore.Templates;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>A path base from <c>X-Forwarded-Prefix</c> chooses no handler, and many proxies pass on that of their client.</summary>
public sealed class ForwardedPrefixTests
{
    private const string Header = "X-Forwarded-Prefix";
    private const string Limited = "200 200 429";
    private const string Exempt = "200 200 200";

    [Theory]
    [InlineData("/static/**", "/static", "/login", Limited)]
    [InlineData("/static/**", "/STATIC/x/", "/login/", Limited)]
    [InlineData("/static/*", "/static", "/login", Limited)]
    [InlineData("/static/**", "/static", "/v1/login", Limited)]
    [InlineData("/v1/static/**", "/v1/static", "/login", Limited)]
    [InlineData("/health", "/health", "/", Limited)]
    [InlineData("/shop/login", "/shop", "/login", Exempt)]
    [InlineData("/shop/v1/login", "/shop", "/v1/login", Exempt)]
    [InlineData("/shop/t/**", "/shop", "/t/acme/x", Exempt)]
    [InlineData("/v1/**", "/", "/v1/login", Exempt)]
    public async Task Exemption_ThatThePrefixAloneWouldEarn_DoesNotHold(string exempt, string prefix, string path, string statuses)
    {
        var general = Twice("path", "/**");
        var exception = general with { Id = "free", Limit = new UnlimitedSpec(), Match = [new("path", exempt)], InsteadOf = [general.Id] };
        Rule[][] forms = [[general with { Match = [Condition.Not("path", exempt)] }], [general, exception]];
        foreach (var rules in forms)
        {
            await using var app = await StartBehindProxyAsync(rules);

            Assert.Equal(statuses, await app.StatusesAsync(3, path, Header, prefix));
        }
    }

    [Fact]
    public async Task Exemption_ByThePrefixUnderExactSpellings_Holds()
    {
        var rule = Twice("path", "") with { Match = [Condition.Not("path", "/internal/**")] };
        await using var app = await StartBehindProxyAsync([rule], options => options.ExactSpellings = true);

        Assert.Equal(Exempt, await app.StatusesAsync(3, "/login", Header, "/internal"));
    }

    [Theory]
    [InlineData("/t/{tenant}/**", "tenant")]
    [InlineData("/{area}/{tenant}/**", "tenant")]
    [InlineData("/**", "path")]
    public async Task Prefix_OfAnyValue_MakesNoOtherKey(string pattern, string attribute)
    {
        await using var app = await StartBehindProxyAsync([Twice("path", pattern, attribute)]);

        Assert.Equal("200", await app.AskAsync("/t/acme/x"));
        Assert.Equal("200", await app.StatusesAsync(1, "/t/acme/x", Header, "/t/other"));
        foreach (var prefix in (string[])["/t", "/t/b", "/v1", "/v1/t/c", "/t/acme", "/t/d//", "//", "/t/e/..", "/%2F", "/t/%C3%A9;x"])
        {
            Assert.Equal((prefix, "429"), (prefix, await app.StatusesAsync(1, "/t/acme/x", Header, prefix)));
        }

        Assert.Equal("200", await app.StatusesAsync(1, "/t/other/x", Header, "/shop"));
    }

    [Theory]
    [InlineData("/shop/login")]
    [InlineData("/shop/v1/login")]
    [InlineData("/login")]
    public async Task Rule_WithOrWithoutThePrefix_Counts(string pattern)
    {
        await using var app = await StartBehindProxyAsync([Twice("path", pattern, "path")]);

        Assert.Equal(Limited, await app.StatusesAsync(3, "/login", Header, "/shop"));
    }

    private static async Task<TemplateApp> StartBehindProxyAsync(Rule[] rules, Action<ThrottleMiddlewareOptions>? configure = null)
    {
        IRules? inForce = null;
        var app = await StartAsync(rules[0], Build, configure);
        await inForce!.ReplaceAsync(rules);
        return app;

        void Build(WebApplication web)
        {
            inForce = web.Services.GetRequiredService<IRules>();
            web.UseForwardedHeaders(new() { ForwardedHeaders = ForwardedHeaders.All }).UsePathBase("/v1");
            web.MapGet("/login", () => "in");
            web.MapGet("/t/{tenant}/x", () => "in");
        }
    }
}
