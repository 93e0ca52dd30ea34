namespace Throttle.Testing;

/// <summary>A sample as a newcomer runs it, on a free port.</summary>
public sealed class SampleProcess : IAsyncDisposable
{
    private const string Listening = "Now listening on: ";

    private readonly TestProcess _process;

    private SampleProcess(TestProcess process, Uri address) =>
        (_process, Client) = (process, new HttpClient { BaseAddress = address, Timeout = Patience.OfTest });

    /// <summary>A client of it.</summary>
    public HttpClient Client { get; }

    /// <summary>Returns the path of a built sample.</summary>
    public static string PathOf(string name)
    {
        // …/bin/Debug/net11.0/ of the tests: the sample was built in the same way.
        var build = Path.GetRelativePath(Path.Combine(AppContext.BaseDirectory, "..", ".."), AppContext.BaseDirectory);
        return Path.Combine(Repository.Root, "samples", name, "bin", build, $"Throttle.Samples.{name}.dll");
    }

    /// <summary>Starts a sample that was built with the tests, with more arguments, and waits until it listens.</summary>
    public static async Task<SampleProcess> StartAsync(string name, params string[] arguments)
    {
        var program = PathOf(name);

        // In its own folder: settings of the tests must not count.
        var process = TestProcess.StartIn(Path.GetDirectoryName(program)!, "dotnet", [program, "--urls", "http://127.0.0.1:0", .. arguments]);
        try
        {
            var line = await process.WaitForLineAsync(Listening);
            return new SampleProcess(process, new Uri(line[(line.IndexOf(Listening, StringComparison.Ordinal) + Listening.Length)..].Trim()));
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the sample has printed a line with a text, and returns that line.</summary>
    public Task<string> WaitForLineAsync(string text) => _process.WaitForLineAsync(text);

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        return _process.DisposeAsync();
    }
}
