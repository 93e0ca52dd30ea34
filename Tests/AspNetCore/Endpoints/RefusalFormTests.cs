using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Tests.AspNetCore.Templates;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>A refusal looks like the other errors of its application.</summary>
public sealed class RefusalFormTests
{
    [Theory]
    [InlineData("/minimal", "application/json", true)]
    [InlineData("/api/values", "*/*", true)]
    [InlineData("/Home/Privacy", "*/*", true)]
    [InlineData("/minimal", "image/png", false)]
    [InlineData("/minimal", "text/html,*/*;q=0.8", true)]
    public async Task Refusal_WithAProblemDetailsService_HasItsFieldsAndOurs(string path, string accept, bool isCustomized)
    {
        await using var app = await StartAsync(
            Twice("path", "/**"),
            app =>
            {
                app.UseStatusCodePages();
                app.MapGet("/minimal", () => "in");
            },
            addServices: services => services
                .ConfigureHttpJsonOptions(json => json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower)
                .AddProblemDetails(
                    options => options.CustomizeProblemDetails = problem => problem.ProblemDetails.Extensions["node"] = "a"));

        using var answer = await RefusalAsync(app, path, accept);

        Assert.Equal("application/problem+json", answer.Content.Headers.ContentType?.MediaType);
        using var body = JsonDocument.Parse(await answer.Content.ReadAsStringAsync());
        var problem = body.RootElement;
        Assert.Equal(isCustomized, problem.TryGetProperty("node", out _));
        Assert.Equal((429, "quota-exceeded"), (problem.GetProperty("status").GetInt32(), problem.GetProperty("code").GetString()));
        Assert.Equal(
            (3600, "twice"), (problem.GetProperty("retryAfter").GetDecimal(), problem.GetProperty("violated-policies")[0].GetString()));
        Assert.EndsWith("#quota-exceeded", problem.GetProperty("type").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("text/html,*/*;q=0.8", "/error/{0}", "Page 429")]
    [InlineData("text/html,*/*;q=0.8", "/not-found", "{")]
    [InlineData("*/*", "/error/{0}", "{")]
    public async Task Refusal_WithStatusCodePages_IsAFittingPageForABrowser(string accept, string page, string start)
    {
        await using var app = await StartAsync(Twice("path", "/**"), app =>
        {
            app.UseStatusCodePagesWithReExecute(page);
            app.MapGet("/not-found", () => "Not found");
            app.MapGet("/error/{status}", (int status) => $"Page {status}");
        });

        using var answer = await RefusalAsync(app, "/", accept);

        Assert.StartsWith(start, await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Refusal_OfTheStatusPageToWhichItRedirects_IsNoRedirect()
    {
        await using var app = await StartAsync(Twice("path", "/**"), app => app.UseStatusCodePagesWithRedirects("/error/{0}"));
        await app.StatusesAsync(2, "/");

        Assert.Equal("302", await app.StatusesAsync(1, "/", "Accept", "text/html"));
        Assert.Equal("429", await app.StatusesAsync(1, "/error/429", "Accept", "text/html"));
    }

    private static async Task<HttpResponseMessage> RefusalAsync(TemplateApp app, string path, string accept)
    {
        await app.StatusesAsync(2, path);
        var answer = await app.SendAsync(path, "Accept", accept);
        Assert.Equal((HttpStatusCode.TooManyRequests, "3600"), (answer.StatusCode, TestApp.Header(answer, "Retry-After")));
        Assert.NotNull(TestApp.Header(answer, "RateLimit"));
        return answer;
    }
}
