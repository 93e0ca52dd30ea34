using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.Applications;

/// <summary>The admin API over the engine of one process.</summary>
public sealed class ConsoleApiTests
{
    private const string Edited = "key: [user]\nlimit: { algorithm: token-bucket, capacity: 77, refill: 1/h }";

    [Theory]
    [InlineData("olga")]
    [InlineData("without-a-name@shop.example")]
    public async Task Changes_ByAnOperator_HaveThatUserAsAuthor(string user)
    {
        await using var app = new ConsoleApplication();
        await app.StartAsync(user);
        await app.AcquireAsync("acme");

        await app.CallAsync("POST", "v1/return", """{"rule":"api","key":"acme"}""");
        await app.CallAsync("DELETE", "v1/buckets/api/acme");
        await app.CallAsync("PUT", "v1/overrides/api/acme", "limit: { algorithm: block }");
        await app.CallAsync("PUT", "v1/rules/api", Edited);
        await app.Services.GetRequiredService<IRules>().ReplaceAsync([]);
        await app.CallAsync("POST", "v1/rollback", """{"version":1}""");
        await app.CallAsync("POST", "v1/rules/api/purge");

        Assert.False((await app.AcquireAsync("acme")).IsAllowed);
        Assert.Equal(Enumerable.Repeat(user, 6), AuthorsOf(await app.CallAsync("GET", "v1/audit"), "entries"));
        Assert.Equal([user, user, "program", user, "start"], AuthorsOf(await app.CallAsync("GET", "v1/history"), "versions"));
    }

    [Fact]
    public async Task Edit_OverARuleFile_IsWrittenToIt()
    {
        using var folder = new TempFolder();
        var path = folder.Write("rules.yaml", RuleFileWriter.Write(ConsoleApplication.Rules));
        await using var app = new ConsoleApplication { AddEngine = builder => builder.Services.AddThrottleRuleFile(path) };
        await app.StartAsync();

        await app.CallAsync("PUT", "v1/rules/api", Edited);

        Assert.Contains("77", await File.ReadAllTextAsync(path), StringComparison.Ordinal);
        Assert.Equal(["olga", "start"], AuthorsOf(await app.CallAsync("GET", "v1/history"), "versions"));
        await app.CallAsync("GET", "v1/top");
    }

    [Fact]
    public async Task Customer_AfterARequest_IsFoundUntilErased()
    {
        string[] lists = ["v1/buckets/api", "v1/top?outcome=allowed"];
        await using var app = new ConsoleApplication();
        await app.StartAsync();
        await app.AcquireAsync("acme");
        foreach (var list in lists)
        {
            Assert.Contains("acme", (await app.CallAsync("GET", list)).ToString(), StringComparison.Ordinal);
        }

        await app.CallAsync("POST", "v1/erase", """{"value":"acme"}""");

        foreach (var list in lists)
        {
            Assert.DoesNotContain("acme", (await app.CallAsync("GET", list)).ToString(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task WhatIf_WithALog_EndsWithAReport()
    {
        await using var app = new ConsoleApplication();
        await app.StartAsync();
        app.Client.DefaultRequestHeaders.Add("Throttle-Console", "1");
        using var form = new MultipartFormDataContent
        {
            { new StringContent("192.0.2.1 - acme [01/Jan/2026:00:00:00 +0000] \"GET / HTTP/1.1\" 200 1\n"), "log", "access.log" },
            { new StringContent(RuleFileWriter.Write(ConsoleApplication.Rules)), "rules", "rules.yaml" },
        };

        using var answer = await app.Client.PostAsync("/throttle/v1/what-if", form);

        Assert.Contains("\"report\":{", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("POST", "v1/acquire")]
    [InlineData("POST", "v1/renew")]
    [InlineData("POST", "v1/queues/mail/a?id=1")]
    [InlineData("GET", "metrics")]
    [InlineData("GET", "openapi/v1.json")]
    public async Task Endpoint_OfOnlyTheServer_IsNotMapped(string method, string path)
    {
        await using var app = new ConsoleApplication();
        await app.StartAsync();

        using var answer = await app.SendAsync(method, $"/throttle/{path}", null, "Throttle-Console: 1");

        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
    }

    private static IEnumerable<string> AuthorsOf(JsonElement page, string list) =>
        page.GetProperty(list).EnumerateArray().Select(entry => entry.GetProperty("author").GetString()!);
}
