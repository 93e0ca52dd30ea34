using System.Net;
using System.Xml.Linq;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Testing.Spellings;

namespace Throttle.Tests.AspNetCore.Spellings;

/// <summary>The site behind the middleware. It runs on Kestrel, because the test server does not parse request lines.</summary>
internal sealed class LimitedSite(WebApplication app) : IAsyncDisposable
{
    private readonly int _port = new Uri(app.Urls.Single()).Port;

    /// <summary>The rule that a page names. The pages do not start without it.</summary>
    public static Rule SignUpRule { get; } = RuleOf(Pages.SignUpModel.Rule, "POST", "/signup", "ip");

    public SiteClient Client => new(_port, _port);

    public IReadOnlyCollection<string> Warnings => app.Services.GetRequiredService<LoggedWarnings>().Lines;

    /// <summary>Returns a rule in the form of the README's login rule.</summary>
    public static Rule RuleOf(string id, string method, string path, params string[] key) =>
        LimitBy.SlidingLog(id, SpellingJudge.Limit, "1m", key) with { Match = [new("path", [path]), new("method", [method])] };

    /// <summary>Starts the site. Without rules, it has no middleware.</summary>
    public static async Task<LimitedSite> StartAsync(
        SiteKind kind, Rule[] rules, bool hasBase = false, bool isExact = false, bool ignoresCase = true)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRouting().AddSingleton<HandlerRuns>().AddSingleton<TimeProvider>(new VirtualTimeProvider(TestApp.Start));
        builder.Services.AddSingleton<LoggedWarnings>().AddSingleton<ILoggerProvider>(all => all.GetRequiredService<LoggedWarnings>());
        AddHandlers(builder.Services, kind);
        if (rules.Length > 0)
        {
            builder.Services.AddThrottle(rules).AddThrottleMiddleware(options =>
            {
                options.ExactSpellings = isExact;
                options.IgnoresPathCase = ignoresCase;
            });
        }

        var app = builder.Build();
        if (hasBase)
        {
            app.UsePathBase(PathSpellings.PathBase);
        }

        app.UseRouting();
        if (rules.Length > 0)
        {
            app.UseThrottle();
        }

        MapHandlers(app, kind);
        await app.StartAsync();
        return new(app);
    }

    /// <summary>Moves the clock beyond a window of one minute.</summary>
    public Task RenewAsync()
    {
        var clock = (VirtualTimeProvider)app.Services.GetRequiredService<TimeProvider>();
        clock.Advance(TimeSpan.FromMinutes(2));
        return Task.CompletedTask;
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    private static void AddHandlers(IServiceCollection services, SiteKind kind)
    {
        if (kind == SiteKind.RazorPages)
        {
            AddPages(services);
        }
        else if (kind != SiteKind.MinimalApis)
        {
            var parts = services.AddControllers().PartManager;
            parts.ApplicationParts.Clear();
            var controllers = kind == SiteKind.DefaultRoute ? SiteControllers.WithDefaultRoute : SiteControllers.WithAttributeRoutes;
            parts.FeatureProviders.Add(controllers);
        }
    }

    private static void AddPages(IServiceCollection services)
    {
        var mvc = services.AddRazorPages(pages =>
        {
            pages.RootDirectory = "/Spellings/Pages";
            pages.Conventions.ConfigureFilter(new IgnoreAntiforgeryTokenAttribute());
        });
        mvc.PartManager.ApplicationParts.Clear();
        mvc.PartManager.ApplicationParts.Add(new CompiledRazorAssemblyPart(typeof(LimitedSite).Assembly));

        // Otherwise the start would write a key into the user's home folder.
        services.Configure<KeyManagementOptions>(keys => keys.XmlRepository = new KeysInMemory());
    }

    private static void MapHandlers(WebApplication app, SiteKind kind)
    {
        HandlerRuns.MapCounts(app);
        switch (kind)
        {
            case SiteKind.MinimalApis:
                HandlerRuns.MapMinimalApis(app);
                break;
            case SiteKind.AttributeRoutes:
                app.MapControllers();
                break;
            case SiteKind.DefaultRoute:
                app.MapDefaultControllerRoute();
                break;
            default:
                app.MapRazorPages();
                break;
        }
    }

    private sealed class KeysInMemory : IXmlRepository
    {
        private readonly List<XElement> _keys = [];

        public IReadOnlyCollection<XElement> GetAllElements() => [.. _keys];

        public void StoreElement(XElement element, string friendlyName) => _keys.Add(element);
    }
}
