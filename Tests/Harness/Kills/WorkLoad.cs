using System.Globalization;
using System.Net;
using Throttle.Testing;

namespace Throttle.Tests.Harness.Kills;

/// <summary>Hands numbered work over to a queue, and receives its deliveries.</summary>
internal sealed class WorkLoad : ILoad, IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MostToDeliver = TimeSpan.FromMinutes(2);

    private readonly ServerClient _server;
    private readonly HttpListener _listener = new();
    private readonly Task _receiving;
    private int _accepted;
    private int _last = -1;
    private int _redelivered;
    private int _misdelivered;

    public WorkLoad(ServerClient server)
    {
        _server = server;
        Url = $"http://127.0.0.1:{FreePorts.Take()}/work/";
        _listener.Prefixes.Add(Url);
        _listener.Start();
        _receiving = ReceiveAsync();
    }

    /// <summary>The address for deliveries.</summary>
    public string Url { get; }

    public bool HasBegun => Volatile.Read(ref _accepted) > 0;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            // Without an answer, the same item is handed over again. The queue takes it only once.
            var answer = await _server.SendAsync(HttpMethod.Post, $"/v1/queues/work/all?id={_accepted}", $"{_accepted}");
            _accepted += answer is (HttpStatusCode.OK or HttpStatusCode.Accepted, _) ? 1 : 0;
            await Task.Delay(Pause, TimeProvider.System, CancellationToken.None);
        }
    }

    public async Task FinishAsync(KillFigures figures)
    {
        using var patience = new CancellationTokenSource(MostToDeliver, TimeProvider.System);
        while (Volatile.Read(ref _last) < _accepted - 1 && !patience.IsCancellationRequested)
        {
            await Task.Delay(Pause, TimeProvider.System, CancellationToken.None);
        }

        (figures.Items, figures.LostItems) = (figures.Items + _accepted, figures.LostItems + Math.Max(0, _accepted - 1 - _last));
        (figures.Redelivered, figures.Misdelivered) = (figures.Redelivered + _redelivered, figures.Misdelivered + _misdelivered);
    }

    public void Dispose() => _listener.Close();

    private async Task ReceiveAsync()
    {
        while (true)
        {
            HttpListenerContext delivery;
            try
            {
                delivery = await _listener.GetContextAsync();
            }
            catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
            {
                return;
            }

            var item = int.Parse(delivery.Request.Headers["Throttle-Id"]!, CultureInfo.InvariantCulture);
            _redelivered += item == _last ? 1 : 0;
            _misdelivered += item < _last || item > _last + 1 ? 1 : 0;
            Volatile.Write(ref _last, Math.Max(_last, item));
            try
            {
                delivery.Response.StatusCode = (int)HttpStatusCode.NoContent;
                delivery.Response.Close();
            }
            catch (HttpListenerException)
            {
                // The server was killed while it delivered.
            }
        }
    }
}
