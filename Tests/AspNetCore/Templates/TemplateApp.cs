using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.AspNetCore.Templates;

/// <summary>An application with the defaults of .NET's templates, on Kestrel. Its clock stands still.</summary>
internal sealed class TemplateApp(WebApplication app, LoggedWarnings log) : IAsyncDisposable
{
    public LoggedWarnings Log => log;

    public Uri Address => new(app.Urls.Single());

    public IThrottle Throttle => app.Services.GetRequiredService<IThrottle>();

    public IRules Rules => app.Services.GetRequiredService<IRules>();

    public HttpClient Client => field ??= new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false }) { BaseAddress = Address };

    public static async Task<TemplateApp> StartAsync(
        Action<IServiceCollection> addServices, Action<WebApplication> configure, WebApplicationOptions? options = null)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions
        {
            EnvironmentName = options?.EnvironmentName ?? "Production",
            ApplicationName = options?.ApplicationName,
            Args = ["--hostBuilder:reloadConfigOnChange=false"],
        });
        var log = new LoggedWarnings();
        builder.Logging.ClearProviders().AddProvider(log).AddFilter("Microsoft.AspNetCore.DataProtection", LogLevel.None);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<TimeProvider>(new VirtualTimeProvider(TestApp.Start));
        addServices(builder.Services);
        var app = builder.Build();
        configure(app);
        await app.StartAsync();
        return new(app, log);
    }

    public async Task<HttpResponseMessage> SendAsync(string path, string? header = null, string? value = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.Add(header ?? "X-Nothing", value ?? "");
        return await Client.SendAsync(request);
    }

    /// <summary>Sends a request several times, and returns the statuses as one text.</summary>
    public async Task<string> StatusesAsync(int times, string path, string? header = null, string? value = null)
    {
        var statuses = new List<int>();
        for (var i = 0; i < times; i++)
        {
            using var answer = await SendAsync(path, header, value);
            statuses.Add((int)answer.StatusCode);
        }

        return string.Join(' ', statuses);
    }

    public async Task<long> LeftAsync(string rule) => (await Throttle.InspectAsync(rule, "127.0.0.1"))!.Value.Limiter.Remaining;

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await app.DisposeAsync();
    }
}
