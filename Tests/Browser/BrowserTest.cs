namespace Throttle.Tests.Browser;

/// <summary>A test in the shared browser. Its windows close with it, because an open console keeps polling.</summary>
[Collection(nameof(ChromiumCollection))]
public abstract class BrowserTest(Chromium chromium) : IAsyncLifetime
{
    protected Chromium Browser => chromium;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => chromium.CloseWindowsAsync();
}
