using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.Extensions.DependencyInjection;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>An action also runs if MVC cannot read a value. It gets the same value then, whatever the text was.</summary>
public sealed class InvalidValueTests
{
    [Theory]
    [InlineData("/Catalog/List/1", "/Catalog/List/x", "/Catalog/List/99999999999", "/Catalog/List/2")]
    [InlineData("/Catalog/List/1.5", "/Catalog/List/%20", "/Catalog/List/01", "/Catalog/List/0x2")]
    [InlineData("/Orders/Details/x", "/Orders/Details/y", "/Orders/Details/7x", "/Orders/Details/7")]
    [InlineData("/Catalog/Day/Friday", "/Catalog/Day/never", "/Catalog/Day/99", "/Catalog/Day/monday")]
    [InlineData("/Catalog/Color/Black", "/Catalog/Color/x", "/Catalog/Color/0", "/Catalog/Color/Red")]
    [InlineData("/Catalog/Language/en", "/Catalog/Language/%20", "/Catalog/Language/%09", "/Catalog/Language/de")]
    [InlineData("/Catalog/Price/0", "/Catalog/Price/(5)", "/Catalog/Price/1e40", "/Catalog/Price/1,000")]
    [InlineData("/Catalog/Paged/4", "/Catalog/Paged/x", "/Catalog/Paged/y", "/Catalog/Paged/0")]
    [InlineData("/Catalog/Model/x", "/Catalog/Model/y", "/Catalog/Model/z", "/Catalog/Model/0f8fad5b-d9cb-469f-a165-70867728950e")]
    public async Task Texts_ThatGiveTheActionOneValue_AreOneKey(string first, string second, string third, string other)
    {
        foreach (var rule in new[] { Twice("path", "/**", "path"), Twice("path", "/*/*/{id}", "id") })
        {
            await using var app = await StartAsync(rule);

            Assert.Equal(await ReadAsync(app.Client, first), await ReadAsync(app.Client, second));
            Assert.Equal("429 200 200", await app.AskAsync(third, other, other));
        }
    }

    [Fact]
    public async Task Text_ThatAnApiControllerRejects_SpendsNoLimitOfTheDefault()
    {
        await using var app = await StartAsync(Twice("path", "/sheets/1"));

        Assert.Equal("400 400 200 200 429", await app.AskAsync("/sheets/x", "/sheets/y", "/sheets/1", "/sheets", "/sheets/1"));
    }

    [Fact]
    public async Task Text_InTheQuery_HasTheKeyOfTheDefault()
    {
        await using var app = await StartAsync(Twice("path", "/Catalog/List/{id}", "id"));

        Assert.Equal("200 200 429", await app.AskAsync("/Catalog/List?id=x", "/Catalog/List?id=y", "/Catalog/List/1"));
    }

    [Theory]
    [InlineData("/Catalog/Coded", false)]
    [InlineData("/Catalog/List", true)]
    public async Task Texts_ThatTheApplicationsBinderReads_KeepTheirKeys(string action, bool hasProvider)
    {
        void AddProvider(IServiceCollection services) =>
            services.Configure<MvcOptions>(mvc => mvc.ModelBinderProviders.Insert(0, new LengthBinder()));

        await using var app = await StartAsync(Twice("path", "/**", "path"), addServices: hasProvider ? AddProvider : null);

        Assert.Equal("1", await ReadAsync(app.Client, $"{action}/a"));
        Assert.Equal("200 200 200 429", await app.AskAsync($"{action}/bb", $"{action}/ccc", $"{action}/a", $"{action}/a"));
    }

    private static Task<string> ReadAsync(HttpClient client, string path) => client.GetStringAsync(new Uri(path, UriKind.Relative));

    /// <summary>Reads a code that is no number, as the binders for hashed ids do.</summary>
    public sealed class LengthBinder : IModelBinder, IModelBinderProvider
    {
        public IModelBinder? GetBinder(ModelBinderProviderContext context) => context?.Metadata.ModelType == typeof(int) ? this : null;

        public Task BindModelAsync(ModelBindingContext bindingContext)
        {
            ArgumentNullException.ThrowIfNull(bindingContext);
            var code = bindingContext.ValueProvider.GetValue(bindingContext.ModelName).FirstValue;
            bindingContext.Result = ModelBindingResult.Success(code?.Length ?? 0);
            return Task.CompletedTask;
        }
    }
}
