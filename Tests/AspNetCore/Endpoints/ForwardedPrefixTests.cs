using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.Configuration;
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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Exemption_ByThePrefixUnderExactSpellingsOrTrust_Holds(bool isExact)
    {
        var rule = Twice("path", "") with { Match = [Condition.Not("path", "/internal/**")] };
        await using var app = await StartBehindProxyAsync([rule], isExact ? options => options.ExactSpellings = true : Trust);

        Assert.Equal(Exempt, await app.StatusesAsync(3, "/login", Header, "/internal"));
        Assert.Equal(Limited, await app.StatusesAsync(3, "/login", Header, "/shop"));
    }

    [Theory]
    [InlineData("/static/*", "/static", "/login", Limited)]
    [InlineData("/static*", "/static", "/login", Limited)]
    [InlineData("/static/*", "/static/x", "/v1/login", Limited)]
    [InlineData("/health", "/health", "/", Limited)]
    [InlineData("/shop/login", "/shop", "/login", Exempt)]
    [InlineData("/shop/t/*", "/shop", "/t/acme/x", Exempt)]
    [InlineData("/v1/t/*", "/shop", "/t/acme/x", Exempt)]
    public async Task Override_ThatThePrefixAloneWouldEarn_DoesNotHold(string key, string prefix, string path, string statuses)
    {
        foreach (var limit in (LimiterSpec[])[new UnlimitedSpec(), LimitBy.SlidingLog("more", 9, "1h").Limit])
        {
            await using var app = await StartBehindProxyAsync([Twice("path", "/**", "ip", "path")]);
            await app.Rules.SetOverrideAsync(new("twice", $"127.0.0.1|{key}", limit, EditNote.Program));

            Assert.Equal(statuses, await app.StatusesAsync(3, path, Header, prefix));
        }
    }

    [Fact]
    public async Task Block_OfEverythingBehindThePrefix_Holds()
    {
        await using var app = await StartBehindProxyAsync([Twice("path", "/**", "path")]);
        await app.Rules.SetOverrideAsync(new("twice", "/shop/*", new BlockSpec(), EditNote.Program));

        Assert.Equal("429", await app.StatusesAsync(1, "/login", Header, "/shop"));
    }

    [Theory]
    [InlineData("/health", "/health", "/", Limited)]
    [InlineData("/shop/login", "/shop", "/login", Exempt)]
    public async Task Plan_ThatThePrefixAloneWouldEarn_DoesNotHold(string planned, string prefix, string path, string statuses)
    {
        var plans = new Plans("path", [new(planned, LimitBy.SlidingLog("more", 9, "1h").Limit)]);
        await using var app = await StartBehindProxyAsync([Twice("path", "/**") with { Plans = plans }]);

        Assert.Equal(statuses, await app.StatusesAsync(3, path, Header, prefix));
    }

    [Theory]
    [InlineData("/static/**", false, "429 429 429")]
    [InlineData("/static/login", false, Exempt)]
    [InlineData("/static/**", true, Limited)]
    public async Task RefusalOfUnmatchedRequests_UnderAPrefix_EndsOnlyForALimitOrANamedPath(string pattern, bool limits, string statuses)
    {
        var rule = Twice("path", pattern);
        var section = new ConfigurationManager
        {
            ["Unmatched"] = "refuse",
            ["Rules:0:id"] = "other",
            ["Rules:0:match:path"] = "/other",
            ["Rules:0:limit:algorithm"] = "unlimited",
        };
        await using var app = await StartAsync(
            limits ? rule : rule with { Limit = new UnlimitedSpec() }, Build, addServices: services => services.AddThrottle(section));

        Assert.Equal(statuses, await app.StatusesAsync(3, "/login", Header, "/static"));
    }

    [Theory]
    [InlineData("/{tenant}/**", "tenant")]
    [InlineData("/**", "path")]
    public async Task Prefix_ThatIsTrusted_HasItsOwnBuckets(string pattern, string attribute)
    {
        await using var app = await StartBehindProxyAsync([Twice("path", pattern, attribute)], Trust);

        Assert.Equal("200", await app.StatusesAsync(1, "/v1/login", Header, "/acme"));
        Assert.Equal("200 429", await app.StatusesAsync(2, "/login", Header, "/acme"));
        Assert.Equal(Limited, await app.StatusesAsync(3, "/login", Header, "/beta"));
        Assert.Empty(app.Log.Lines);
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

    [Theory]
    [InlineData("/{tenant}/**", "/login", "/beta", "takes {tenant} from the path behind the base")]
    [InlineData("/{tenant}/**", "/Home/Privacy", "/beta", "takes {tenant} from the path behind the base")]
    [InlineData("/{tenant}/**", "/login", "/acme", null)]
    [InlineData("/t/{tenant}/**", "/t/one/x", "/beta", null)]
    [InlineData("/**/{tenant}/x", "/t/one/x", "/beta", null)]
    [InlineData("/{area}/{tenant}/**/x", "/t/one/x", "/beta", null)]
    public async Task Parameter_ThatMayBeMeantForThePrefix_IsNamedAtASecondPrefix(
        string pattern, string path, string second, string? warning)
    {
        await using var app = await StartBehindProxyAsync([Twice("path", pattern, "tenant")]);

        await app.StatusesAsync(1, path, Header, "/acme");
        await app.StatusesAsync(2, path, Header, second);

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData("/internal/**", "An exemption for all paths behind the base")]
    [InlineData("/internal/login", null)]
    public async Task Exemption_ThatThePrefixDoesNotEarn_IsNamed(string exempt, string? warning)
    {
        await using var app = await StartBehindProxyAsync([Twice("path", "") with { Match = [Condition.Not("path", exempt)] }]);

        await app.StatusesAsync(2, "/login", Header, "/internal");

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData("/**", "/shop/*", "An override of the rule 'twice' for all paths behind the base")]
    [InlineData("/**", "/shop/login", null)]
    [InlineData("/shop/**", "/shop/*", null)]
    public async Task Override_ThatThePrefixDoesNotEarn_IsNamed(string pattern, string key, string? warning)
    {
        await using var app = await StartBehindProxyAsync([Twice("path", pattern, "path")]);
        await app.Rules.SetOverrideAsync(new("twice", key, new UnlimitedSpec(), EditNote.Program));

        Assert.Equal(warning is null ? Exempt : Limited, await app.StatusesAsync(3, "/login", Header, "/shop"));

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData("/shop/login", "misses requests for '/login', because later middleware")]
    [InlineData("/login", null)]
    public async Task Middleware_BeforeTheForwardedHeaders_IsNamedIfARuleNeedsThePrefix(string pattern, string? warning)
    {
        await using var app = await StartAsync(Twice("path", pattern), after: Build);

        await app.StatusesAsync(2, "/login", Header, "/shop");

        app.AssertLogged(warning);
    }

    [Fact]
    public async Task Trust_WithoutTheForwardedHeaders_IsNamed()
    {
        await using var app = await StartAsync(Twice("path", "/**"), configure: Trust);

        await app.StatusesAsync(2, "/", Header, "/shop");

        app.AssertLogged("Call UseForwardedHeaders");
    }

    private static void Trust(ThrottleMiddlewareOptions options) => options.TrustsForwardedPrefix = true;

    private static async Task<TemplateApp> StartBehindProxyAsync(Rule[] rules, Action<ThrottleMiddlewareOptions>? configure = null)
    {
        var app = await StartAsync(rules[0], Build, configure);
        await app.Rules.ReplaceAsync(rules);
        return app;
    }

    private static void Build(WebApplication app)
    {
        app.UseForwardedHeaders(new() { ForwardedHeaders = ForwardedHeaders.All }).UsePathBase("/v1");
        app.MapGet("/login", () => "in");
        app.MapGet("/t/{tenant}/x", () => "in");
    }
}
