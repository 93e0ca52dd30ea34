using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Routing.Constraints;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;
using Throttle.Tests.AspNetCore.Templates;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>Starts an application with the middleware, and with the controllers of <see cref="Site"/>.</summary>
internal static class SiteApp
{
    /// <summary>Returns a rule that allows two requests.</summary>
    public static Rule Twice(string attribute, string pattern, params KeyPart[] key) =>
        LimitBy.SlidingLog("twice", 2, "1h") with { Match = [new(attribute, pattern)], Key = [.. key] };

    public static Task<TemplateApp> StartAsync(
        Rule rule,
        Action<WebApplication>? before = null,
        Action<ThrottleMiddlewareOptions>? configure = null,
        Action<IServiceCollection>? addServices = null,
        Action<WebApplication>? after = null) => TemplateApp.StartAsync(
            services =>
            {
                services.AddThrottle(rule).AddThrottleMiddleware(configure);
                services.AddRouting(routing => routing.SetParameterPolicy<RequiredRouteConstraint>("apiVersion"));
                services.AddControllers().ConfigureApplicationPartManager(parts =>
                {
                    parts.ApplicationParts.Clear();
                    parts.FeatureProviders.Add(new Controllers());
                });
                addServices?.Invoke(services);
            },
            app =>
            {
                before?.Invoke(app);
                app.UseThrottle();
                after?.Invoke(app);
                app.MapDefaultControllerRoute();
            });

    /// <summary>Sends requests such as <c>/a</c> and <c>HEAD /a</c>, and returns their statuses as one text.</summary>
    public static async Task<string> AskAsync(this TemplateApp app, params string[] requests)
    {
        var statuses = new List<int>();
        foreach (var words in requests.Select(request => request.Split(' ')))
        {
            using var request = new HttpRequestMessage(new(words.Length == 1 ? "GET" : words[0]), words[^1]);
            using var answer = await app.Client.SendAsync(request);
            statuses.Add((int)answer.StatusCode);
        }

        return string.Join(' ', statuses);
    }

    /// <summary>Asserts that the log has one warning with this text, or none for null.</summary>
    public static void AssertLogged(this TemplateApp app, string? warning)
    {
        Assert.True(app.Log.Lines.Count == (warning is null ? 0 : 1), string.Join('\n', app.Log.Lines));
        Assert.All(app.Log.Lines, line => Assert.Contains(warning!, line, StringComparison.Ordinal));
    }

    private sealed class Controllers : IApplicationFeatureProvider<ControllerFeature>
    {
        public void PopulateFeature(IEnumerable<ApplicationPart> parts, ControllerFeature feature) =>
            Array.ForEach(typeof(Site).GetNestedTypes(), type => feature.Controllers.Add(type.GetTypeInfo()));
    }
}
