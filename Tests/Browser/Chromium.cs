using Microsoft.Playwright;

namespace Throttle.Tests.Browser;

/// <summary>The browser of the machine, which all tests share. Each test gets a window with cookies of its own.</summary>
public sealed class Chromium : IAsyncLifetime
{
    /// <summary>The reason for skipped tests.</summary>
    public const string Missing = "Chromium is not installed; apt-get install chromium.";

    private static readonly float PatienceMs = (float)Patience.OfTest.TotalMilliseconds;
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    /// <summary>The path of the program; null if it is not installed.</summary>
    public static string? Program { get; } = Programs.Find("chromium");

    /// <inheritdoc/>
    public async Task InitializeAsync()
    {
        if (Program is null)
        {
            return;
        }

        Assertions.SetDefaultExpectTimeout(PatienceMs);
        _playwright = await Playwright.CreateAsync();

        // Without its sandbox, the browser also starts in a container. It opens only pages of these tests.
        _browser = await _playwright.Chromium.LaunchAsync(new() { ExecutablePath = Program, Args = ["--no-sandbox", "--disable-gpu"] });
    }

    /// <summary>Opens a window.</summary>
    /// <param name="width">The width in pixels.</param>
    /// <param name="isDark">Whether its user prefers a dark page.</param>
    public async Task<IPage> OpenAsync(int width = 1280, bool isDark = false)
    {
        var context = await _browser!.NewContextAsync(new()
        {
            ViewportSize = new() { Width = width, Height = 860 },
            ColorScheme = isDark ? ColorScheme.Dark : ColorScheme.Light,

            // It is noon there, so an override "until tonight" cannot end during a test.
            TimezoneId = FormattableString.Invariant($"Etc/GMT{TimeProvider.System.GetUtcNow().Hour - 12:+0;-0}"),
        });
        context.SetDefaultTimeout(PatienceMs);
        return await context.NewPageAsync();
    }

    public Task CloseWindowsAsync() => Task.WhenAll(_browser!.Contexts.Select(context => context.CloseAsync()));

    /// <inheritdoc/>
    public async Task DisposeAsync()
    {
        await (_browser?.DisposeAsync() ?? default);
        _playwright?.Dispose();
    }
}
