using System.Net;

namespace Throttle.Tests.Cluster.Processes;

/// <summary>Somebody's server that work is posted to; it remembers the order of the work that it takes.</summary>
internal sealed class WorkHook : IAsyncDisposable
{
    private readonly HttpListener _listener = new();
    private readonly Lock _gate = new();
    private readonly List<(string Key, string Id)> _got = [];
    private readonly Task _serving;
    private volatile string? _refusedId;

    public WorkHook()
    {
        Url = FormattableString.Invariant($"http://127.0.0.1:{FreePorts.Take()}/hook/");
        _listener.Prefixes.Add(Url);
        _listener.Start();
        _serving = ServeAsync();
    }

    public string Url { get; }

    /// <summary>The id of work that gets the status 503 and is not remembered; null for none.</summary>
    public string? RefusedId
    {
        get => _refusedId;
        set => _refusedId = value;
    }

    /// <summary>Deliveries of a key in the order in which they came.</summary>
    public IReadOnlyList<string> Of(string key)
    {
        lock (_gate)
        {
            return [.. _got.Where(got => got.Key == key).Select(got => got.Id)];
        }
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Stop();
        await _serving;
        _listener.Close();
    }

    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                var context = await _listener.GetContextAsync();
                var (key, id) = (context.Request.Headers["Throttle-Key"]!, context.Request.Headers["Throttle-Id"]!);
                var isTaken = id != RefusedId;
                if (isTaken)
                {
                    lock (_gate)
                    {
                        _got.Add((key, id));
                    }
                }

                context.Response.StatusCode = (int)(isTaken ? HttpStatusCode.NoContent : HttpStatusCode.ServiceUnavailable);
                context.Response.Close();
            }
        }
        catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
        {
            // It was stopped.
        }
    }
}
