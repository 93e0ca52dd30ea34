using System.Net;

namespace Throttle.Tests.Harness.Faults;

/// <summary>Chooses silos in turn, among those whose <c>/health/ready</c> answered 200 lately. It asks each of them twice a second.</summary>
internal sealed class LoadBalancer : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly HttpClient _http = new(new SocketsHttpHandler { ConnectTimeout = Patience }) { Timeout = Patience };
    private readonly CancellationTokenSource _stopping = new();
    private readonly Uri[] _silos;
    private readonly bool[] _isReady;
    private int _next;

    /// <param name="silos">The addresses of the silos.</param>
    public LoadBalancer(IEnumerable<IPEndPoint> silos)
    {
        _silos = [.. silos.Select(silo => new Uri($"http://{silo}"))];
        _isReady = new bool[_silos.Length];
        for (var i = 0; i < _silos.Length; i++)
        {
            _ = WatchAsync(i);
        }
    }

    public int ReadyCount => _isReady.Count(isReady => isReady);

    /// <summary>Returns once every silo is ready.</summary>
    public async Task WaitUntilAllAreReadyAsync()
    {
        while (!Array.TrueForAll(_isReady, isReady => isReady))
        {
            await Task.Delay(Interval, TimeProvider.System, _stopping.Token);
        }
    }

    /// <summary>Returns the silo for the next request; any one if none is ready.</summary>
    public Uri Next()
    {
        for (var tries = 0; tries < _silos.Length; tries++)
        {
            var place = (int)((uint)Interlocked.Increment(ref _next) % _silos.Length);
            if (Volatile.Read(ref _isReady[place]))
            {
                return _silos[place];
            }
        }

        return _silos[0];
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
        _http.Dispose();
    }

    private async Task WatchAsync(int silo)
    {
        using var timer = new PeriodicTimer(Interval, TimeProvider.System);
        var address = new Uri(_silos[silo], "/health/ready");
        try
        {
            do
            {
                Volatile.Write(ref _isReady[silo], await IsReadyAsync(address));
            }
            while (await timer.WaitForNextTickAsync(_stopping.Token));
        }
        catch (OperationCanceledException)
        {
            // The load has ended.
        }
    }

    private async Task<bool> IsReadyAsync(Uri address)
    {
        try
        {
            using var answer = await _http.GetAsync(address, _stopping.Token);
            return answer.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException || (e is OperationCanceledException && !_stopping.IsCancellationRequested))
        {
            return false;
        }
    }
}
