using Throttle.Core.Rules;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>A rule cannot rely on a value of the path that MVC takes from a form first.</summary>
public sealed class FormValueTests
{
    private const string Named = "takes it from a form first, so a client can avoid the limit. Bind the value with [FromRoute]";

    [Theory]
    [InlineData("POST", "/shops/a/buy/8", "a 7")]
    [InlineData("GET", "/Orders/Details/8", "order 7")]
    [InlineData("GET", "/Orders/Show/8", "order 8")]
    [InlineData("GET", "/goods/8", "8")]
    public async Task Form_ReplacesAValue_UnlessItIsBoundToTheRoute(string method, string path, string seen)
    {
        await using var app = await StartAsync(Twice("path", "/**"));
        using var request = new HttpRequestMessage(new(method), path);
        request.Content = new FormUrlEncodedContent([new("id", "7"), new("shop", "b")]);

        using var answer = await app.Client.SendAsync(request);

        Assert.Equal(seen, await answer.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("/shops/*/buy/{item}", "item", Named)]
    [InlineData("/shops/*/buy/{item}", "path", Named)]
    [InlineData("/shops/*/buy/7", "ip", Named)]
    [InlineData("/Orders/Details/7", "ip", Named)]
    [InlineData("/Orders/Details /Orders/Details/{id}", "id", "a value in '/Orders/Details/{id}'")]
    [InlineData("/shops/{shop}/buy/{item}", "shop", null)]
    [InlineData("/shops/a/**", "ip", null)]
    [InlineData("/shops/**", "path", null)]
    [InlineData("\\/shops/*/buy/{item}", "item", null)]
    [InlineData("/Orders/Show/{id}", "id", null)]
    [InlineData("/pages/{id}", "id", null)]
    [InlineData("/Orders/Details/{id}", "id", Named)]
    [InlineData("/Catalog/Edit/{id}", "id", null)]
    [InlineData("/Catalog/Rename/{id}", "id", null)]
    public async Task Rule_ThatDependsOnSuchAValue_IsNamedAtTheStart(string patterns, string key, string? warning)
    {
        await using var app = await StartAsync(Twice("path", "", key) with { Match = [new("path", [.. patterns.Split(' ')])] });

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData("item", "7", Named)]
    [InlineData("method", "POST", Named)]
    [InlineData("method", "GET", null)]
    [InlineData("part", "other", null)]
    public async Task Rule_WithAFurtherCondition_IsNamedOnlyIfItReachesTheHandler(string attribute, string value, string? warning)
    {
        Condition[] match = [new("path", "/{part}/*/buy/{item}"), new(attribute, value)];
        await using var app = await StartAsync(Twice("path", "", "item") with { Match = [.. match] });

        app.AssertLogged(warning);
    }
}
