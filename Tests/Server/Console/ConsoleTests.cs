using System.Net;
using System.Text.Json;
using Throttle.Server.Access;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Console;

/// <summary>The files of the console, and the cookie with the token of its user. The project Browser tests the page itself.</summary>
public sealed class ConsoleTests : IDisposable
{
    private const string Cookie = "throttle-token";
    private const string AdminToken = "an-admin's-\"token\"-with=odd;characters,%41";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Page_LoadsNothingFromElsewhereAndIsSmall()
    {
        await using var node = await TestNode.StartAsync();
        using var page = await node.Client.GetAsync("/console");
        Assert.Equal("text/html; charset=utf-8", page.Content.Headers.ContentType?.ToString());
        Assert.StartsWith("default-src 'none'; script-src 'self';", page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);

        var files = Directory.GetFiles(Path.Combine(Repository.Root, "Admin", "Console", "Page"));
        Assert.NotEmpty(files);
        Assert.InRange(files.Sum(file => new FileInfo(file).Length), 1, 400_000);
        foreach (var file in files.Select(Path.GetFileName).Where(file => file is not "index.html"))
        {
            using var answer = await node.Client.GetAsync($"/console/{file}");
            Assert.True(answer.IsSuccessStatusCode, $"{file}: {answer.StatusCode}");
            Assert.Equal("nosniff", answer.Headers.GetValues("X-Content-Type-Options").Single());
        }
    }

    [Fact]
    public async Task Page_NotChanged_IsNotSentAgain()
    {
        await using var node = await TestNode.StartAsync();
        using var first = await node.Client.GetAsync("/console/app.js");
        using var second = await node.SendAsync(HttpMethod.Get, "/console/app.js", null, "text/plain", ("If-None-Match", first.Headers.ETag!.ToString()));
        Assert.Equal(HttpStatusCode.NotModified, second.StatusCode);
    }

    [Fact]
    public async Task Page_WithASlashAtTheEnd_LeadsToItsFiles()
    {
        await using var node = await TestNode.StartAsync();
        using var page = await node.Client.GetAsync("/console/");
        Assert.Equal("/console", page.RequestMessage!.RequestUri!.AbsolutePath);
    }

    [Fact]
    public async Task SignIn_MovesTheTokenIntoACookieThatOnlyTheConsoleCanUse()
    {
        await using var node = await StartAsync();
        using var entered = await node.SendAsync(HttpMethod.Post, "/console/session", null, "text/plain", Bearer(AdminToken));
        Assert.Equal("""{"name":"admin","scopes":"admin","hasToken":true}""", await entered.Content.ReadAsStringAsync());
        var cookie = entered.Headers.GetValues("Set-Cookie").Single();
        Assert.EndsWith("; path=/; samesite=strict; httponly", cookie, StringComparison.Ordinal);
        var sent = ("Cookie", cookie.Split(';')[0]);

        using var shown = await node.SendAsync(HttpMethod.Get, "/v1/rules", null, "text/plain", sent, Console);
        Assert.Equal(HttpStatusCode.OK, shown.StatusCode);
        using var changed = await node.SendAsync(HttpMethod.Delete, "/v1/buckets/per-client/42", null, "text/plain", sent, Console);
        Assert.Equal(HttpStatusCode.OK, changed.StatusCode);

        // A page of another port or host of the same site makes the browser send the cookie, but cannot add the header field.
        foreach (var (method, path) in new[] { (HttpMethod.Get, "/v1/rules"), (HttpMethod.Delete, "/v1/buckets/per-client/42") })
        {
            using var refused = await node.SendAsync(method, path, null, "text/plain", sent);
            Assert.Equal("token-missing", (await TestNode.ProblemAsync(refused, 401)).GetProperty("code").GetString());
        }

        using var asked = await node.SendAsync(HttpMethod.Options, "/v1/rules", null, "text/plain", ("Origin", "http://127.0.0.1:1"), ("Access-Control-Request-Headers", Console.Name));
        Assert.DoesNotContain(asked.Headers, header => header.Key.StartsWith("Access-Control", StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task SignIn_OverTls_MakesTheCookieSecure()
    {
        await using var node = await StartAsync();

        // The proxy that ends TLS passes on the origin that the browser has sent.
        using var entered = await node.SendAsync(
            HttpMethod.Post, "/console/session", null, "text/plain", Bearer(AdminToken), ("Origin", "https://throttle.example"), ("Sec-Fetch-Site", "same-origin"));
        Assert.Contains("; secure;", entered.Headers.GetValues("Set-Cookie").Single(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task SignIn_WithAWrongTokenOrWithoutTheScope_SetsNoCookie()
    {
        var secret = AccessToken.Create();
        await new TokenList([new("asks", AccessScopes.Ask, AccessToken.HashOf(secret))]).WriteAsync(_folder.PathOf("tokens.json"), default);
        await using var node = await StartAsync();
        foreach (var (token, status, code) in new[] { ("wrong", 401, "token-wrong"), (secret, 403, "scope-missing") })
        {
            using var refused = await node.SendAsync(HttpMethod.Post, "/console/session", null, "text/plain", Bearer(token), Console);
            Assert.Equal(code, (await TestNode.ProblemAsync(refused, status)).GetProperty("code").GetString());
            Assert.False(refused.Headers.Contains("Set-Cookie"));

            // For Basic, a browser would show its own form above that of the console.
            Assert.DoesNotContain("Basic", refused.Headers.WwwAuthenticate.ToString(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task SignOut_RemovesTheCookie()
    {
        await using var node = await StartAsync();
        using var left = await node.SendAsync(HttpMethod.Delete, "/console/session");
        Assert.StartsWith($"{Cookie}=; expires=Thu, 01 Jan 1970", left.Headers.GetValues("Set-Cookie").Single(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Session_OnAServerWithoutTokens_IsThatOfTheLocalCaller()
    {
        await using var node = await TestNode.StartAsync();
        using var session = JsonDocument.Parse(await node.Client.GetStringAsync("/console/session"));
        Assert.Equal(("local", false), (session.RootElement.GetProperty("name").GetString(), session.RootElement.GetProperty("hasToken").GetBoolean()));
    }

    private static (string Name, string Value) Console => ("Throttle-Console", "1");

    private static (string Name, string Value) Bearer(string token) => ("Authorization", $"Bearer {token}");

    private Task<TestNode> StartAsync() => TestNode.StartAsync(
        configure: server => (server.Options.AdminToken, server.Options.Tokens) = (AdminToken, File.Exists(_folder.PathOf("tokens.json")) ? _folder.PathOf("tokens.json") : null));
}
