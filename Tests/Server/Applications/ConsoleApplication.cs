using System.Security.Claims;
using System.Text.Json;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Tests.Server.Applications;

/// <summary>A web application with a cookie login and the console. Every user but <c>customer</c> is an operator.</summary>
internal sealed class ConsoleApplication : IAsyncDisposable
{
    private const string LoginPage = """
        <!doctype html><title>Login</title>
        <form method="post"><label>User <input name="user"></label><button>Log in</button></form>
        """;

    private readonly TempFolder _keys = new();
    private WebApplication? _app;

    public static Rule[] Rules { get; } =
    [
        LimitBy.TokenBucket("api", capacity: 5, refill: 1, TimeSpan.FromHours(1), "user"),
        LimitBy.Queue("mail", capacity: 10, drain: "1/s", "to"),
    ];

    public Action<WebApplicationBuilder> AddEngine { get; init; } = builder => builder.Services.AddThrottle(Rules);

    public Action<IServiceCollection>? AddServices { get; init; }

    public Action<WebApplication> Map { get; init; } = MapForOperators;

    public LoggedWarnings Log { get; } = new();

    /// <summary>Keeps cookies, and follows no redirect.</summary>
    public HttpClient Client { get; } = new(new SocketsHttpHandler { AllowAutoRedirect = false }) { Timeout = Patience.OfTest };

    public IServiceProvider Services => _app!.Services;

    public string Address => _app!.Urls.Single();

    public static void MapForOperators(WebApplication app)
    {
        // snippet: map the console
        app.MapThrottleConsole("/throttle").RequireAuthorization("Operators");

        // end snippet
    }

    /// <param name="user">The user as whom <see cref="Client"/> logs in; null for none.</param>
    public async Task StartAsync(string? user = "olga")
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = "Development" });
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.AddProvider(Log).AddFilter("Microsoft.AspNetCore.DataProtection", LogLevel.Error);
        builder.Services.AddRouting().AddAuthentication().AddCookie(cookie => cookie.LoginPath = "/login");
        builder.Services.Configure<KeyManagementOptions>(keys =>
            keys.XmlRepository = new FileSystemXmlRepository(new(_keys.Root), NullLoggerFactory.Instance));

        // snippet: add the console
        builder.Services.AddThrottleConsole();
        builder.Services.AddAuthorizationBuilder().AddPolicy("Operators", policy => policy.RequireRole("operator"));

        // end snippet
        AddEngine(builder);
        AddServices?.Invoke(builder.Services);
        _app = builder.Build();
        _app.MapGet("/login", () => Results.Content(LoginPage, "text/html")).AllowAnonymous();
        _app.MapPost("/login", SignInAsync).AllowAnonymous();
        Map(_app);
        await _app.StartAsync();
        Client.BaseAddress = new(Address);
        if (user is not null)
        {
            using var answer = await Client.PostAsync("/login", new FormUrlEncodedContent([new("user", user)]));
            answer.EnsureSuccessStatusCode();
        }
    }

    public async Task<Decision> AcquireAsync(string value, string attribute = "user") =>
        await Services.GetRequiredService<IThrottle>().AcquireAsync([(attribute, value)]);

    /// <summary>Sends a request with only the given headers. A body is <c>text/plain</c>, unless they say otherwise.</summary>
    public async Task<HttpResponseMessage> SendAsync(string method, string path, string? body = null, params string[] headers)
    {
        using var request = new HttpRequestMessage(new(method), path) { Content = body is null ? null : new StringContent(body) };
        foreach (var header in headers.Select(line => line.Split(": ")))
        {
            if (header[0] == "Content-Type")
            {
                request.Content!.Headers.ContentType = new(header[1]);
            }
            else
            {
                request.Headers.Add(header[0], header[1]);
            }
        }

        return await Client.SendAsync(request);
    }

    /// <summary>Calls the API below <c>/throttle</c> as the page does, and checks the status.</summary>
    public async Task<JsonElement> CallAsync(string method, string path, string? body = null, int status = 200)
    {
        using var answer = await SendAsync(method, $"/throttle/{path}", body, "Throttle-Console: 1");
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True((int)answer.StatusCode == status, $"{method} {path}: expected {status}, got {(int)answer.StatusCode}: {text}");
        return JsonElement.Parse(text);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        if (_app is not null)
        {
            await _app.StopAsync();
            await _app.DisposeAsync();
        }

        _keys.Dispose();
    }

    private static async Task SignInAsync(HttpContext context)
    {
        var user = (await context.Request.ReadFormAsync(context.RequestAborted))["user"].ToString();
        var name = new Claim(user.Contains('@') ? "email" : ClaimTypes.Name, user);
        var role = new Claim(ClaimTypes.Role, user == "customer" ? "customer" : "operator");
        await context.SignInAsync(new(new ClaimsIdentity([name, role], "form")));
    }
}
