using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.StaticAssets;
using Microsoft.Extensions.FileProviders;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>Static files before the middleware are a mistake only if a rule is meant for them.</summary>
public sealed class EarlyFileTests : IDisposable
{
    private const string Named = "The rule 'twice' names static files that are served before UseThrottle";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory();

    [Theory]
    [InlineData("/files/price.txt", "/files/price.txt", Named)]
    [InlineData("/files/**", "/files/price.txt", Named)]
    [InlineData("/**/*.txt", "/files/price.txt", Named)]
    [InlineData("/files/**", "/base/files/price.txt", Named)]
    [InlineData("\\/files/**", "/files/price.txt", null)]
    [InlineData("/files/other.txt", "/files/price.txt", null)]
    [InlineData("/Account/**", "/Account/price.txt", null)]
    [InlineData("/**", "/files/price.txt", null)]
    public async Task Rule_ForFilesBeforeTheMiddleware_IsNamedAtTheirFirstRequest(string pattern, string path, string? warning)
    {
        using var files = CreateFiles();
        var options = new StaticFileOptions { FileProvider = files };
        await using var app = await StartAsync(Twice("path", pattern), app => app.UsePathBase("/base").UseStaticFiles(options));

        Assert.Equal("200 200 200", await app.StatusesAsync(3, path));
        app.AssertLogged(warning);
    }

    [Fact]
    public async Task Rule_ForFilesBehindTheMiddleware_LimitsThemAndLogsNothing()
    {
        using var files = CreateFiles();
        var options = new StaticFileOptions { FileProvider = files };
        await using var app = await StartAsync(Twice("path", "/files/**"), after: app => app.UseStaticFiles(options));

        Assert.Equal("200 200 429", await app.StatusesAsync(3, "/files/price.txt"));
        app.AssertLogged(null);
    }

    [Fact]
    public async Task Rule_ForAStaticAssetThatIsAlsoServedEarlier_IsNamed()
    {
        using var files = CreateFiles();
        var asset = new StaticAssetDescriptor { Route = "files/price.txt", AssetPath = "files/price.txt" };
        await using var app = await StartAsync(Twice("path", "/files/price.txt"), app =>
        {
            app.UseStaticFiles(new StaticFileOptions { FileProvider = files }).UseRouting();
            app.MapGet(asset.Route, () => "7").WithMetadata(asset);
        });

        Assert.Equal("200 200 200", await app.StatusesAsync(3, "/files/price.txt"));
        app.AssertLogged(Named);
    }

    public void Dispose() => _root.Delete(recursive: true);

    private PhysicalFileProvider CreateFiles()
    {
        foreach (var folder in new[] { "files", "Account" })
        {
            File.WriteAllText(Path.Combine(_root.CreateSubdirectory(folder).FullName, "price.txt"), "7");
        }

        return new(_root.FullName);
    }
}
