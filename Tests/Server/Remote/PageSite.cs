using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Razor.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.AspNetCore.Requests;
using Throttle.Remote;

namespace Throttle.Tests.Server.Remote;

/// <summary>An application with <c>AddThrottleRemote</c>, the path base <c>/base</c>, and two Razor pages.</summary>
internal sealed class PageSite : IAsyncDisposable
{
    private readonly LoggedWarnings _log = new();
    private readonly LoggedWarnings _lines = new() { Level = LogLevel.Information };
    private readonly WebApplication _app;
    private int _runs;

    /// <param name="address">The connection string of the server.</param>
    /// <param name="map">Maps the endpoints; null for the pages <c>/Index</c>, and <c>/SignUp</c> with the rule <c>sign-up</c>.</param>
    /// <param name="before">Adds middleware before the limiter.</param>
    public PageSite(string address, Action<WebApplication>? map = null, Action<WebApplication>? before = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.AddProvider(_log).AddProvider(_lines).AddFilter("Microsoft.AspNetCore.DataProtection", LogLevel.None);
        builder.Services.AddSingleton(this).AddThrottleRemote(address).AddThrottleMiddleware();
        builder.Services.AddRazorPages().PartManager.ApplicationParts.Add(new CompiledPages());
        builder.Services.AddDataProtection().UseEphemeralDataProtectionProvider().DisableAutomaticKeyGeneration();
        _app = builder.Build();
        _app.UsePathBase("/base");
        before?.Invoke(_app);
        _app.UseThrottle();
        map ??= app => app.MapRazorPages();
        map(_app);
    }

    public IReadOnlyCollection<string> Warnings => _log.Lines;

    /// <summary>The lines of the log from Information on.</summary>
    public IReadOnlyCollection<string> Lines => _lines.Lines;

    public Task StartAsync() => _app.StartAsync();

    public Task WaitForComparisonAsync() => _app.Services.GetRequiredService<ServerComparison>().StartAsync();

    /// <summary>Sends a request five times, and returns how often a handler ran.</summary>
    public async Task<int> CountRunsAsync(string method, string path)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(_app.Urls.Single()) };
        var before = Volatile.Read(ref _runs);
        for (var i = 0; i < 5; i++)
        {
            using var request = new HttpRequestMessage(new(method), path);
            using var answer = await client.SendAsync(request);
        }

        return Volatile.Read(ref _runs) - before;
    }

    public Task WaitForWarningAsync(string text) => Eventually.IsTrueAsync(() => _log.Contains(text), $"a warning has '{text}'");

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
        _log.Dispose();
        _lines.Dispose();
    }

    private NoContentResult Count()
    {
        Interlocked.Increment(ref _runs);
        return new();
    }

    internal sealed class IndexModel(PageSite site) : PageModel
    {
        public IActionResult OnGet() => site.Count();
    }

    [Throttle("sign-up")]
    [IgnoreAntiforgeryToken]
    internal sealed class SignUpModel(PageSite site) : PageModel
    {
        public IActionResult OnGet() => site.Count();

        public IActionResult OnPost() => site.Count();
    }

    /// <summary>Stands for the output of the Razor compiler, which this project does not have.</summary>
    internal sealed class EmptyPage<TModel> : Page
    {
        public TModel? Model => (TModel?)PageContext.ViewData.Model;

        public override Task ExecuteAsync() => Task.CompletedTask;
    }

    private sealed class CompiledPage<TModel>(string path) : RazorCompiledItem
    {
        public override string Identifier => path;

        public override string Kind => "mvc.1.0.razor-page";

        public override IReadOnlyList<object> Metadata => [];

        public override Type Type => typeof(EmptyPage<TModel>);
    }

    private sealed class CompiledPages : ApplicationPart, IRazorCompiledItemProvider
    {
        public override string Name => nameof(CompiledPages);

        public IEnumerable<RazorCompiledItem> CompiledItems =>
            [new CompiledPage<IndexModel>("/Pages/Index.cshtml"), new CompiledPage<SignUpModel>("/Pages/SignUp.cshtml")];
    }
}
