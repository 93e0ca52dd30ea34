using System.Collections.Concurrent;
using System.Net;

namespace Throttle.Tests.Cluster.Replicas;

/// <summary>Innocent clients within every release's limits, a greedy one, a paying one and a sender of mail, until it is disposed of.</summary>
internal sealed class SteadyTraffic : IAsyncDisposable
{
    private const int Innocents = 6;

    private static readonly TimeSpan InnocentPause = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan GreedyPause = TimeSpan.FromMilliseconds(50);

    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _clients = [];
    private readonly ConcurrentQueue<(string Client, HttpStatusCode Status)> _answers = [];
    private readonly ConcurrentQueue<string> _acceptedMail = [];
    private int _mails;

    public SteadyTraffic(ReplicaFleet fleet)
    {
        for (var i = 0; i < Innocents; i++)
        {
            var user = $"user=innocent-{i}";
            Add("innocent", InnocentPause, () => fleet.CallAsync($"api?{user}"));
            Add("innocent", InnocentPause, () => fleet.CallAsync($"export?{user}", leastRelease: 2));
            Add("innocent", InnocentPause, () => fleet.CallAsync($"beta?{user}", leastRelease: 3));
        }

        for (var i = 0; i < 2; i++)
        {
            Add("greedy", GreedyPause, () => fleet.CallAsync("api?user=greedy"));
        }

        Add("daily", InnocentPause / 3, () => fleet.CallAsync("daily?user=regular"));
        Add("paid", InnocentPause / 3, () => fleet.CallAsync("paid?user=buyer"));
        Add("mail", InnocentPause / 3, () => SendMailAsync(fleet));
    }

    public IReadOnlyCollection<(string Client, HttpStatusCode Status)> Answers => _answers;

    public IReadOnlyCollection<string> AcceptedMail => _acceptedMail;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_clients);
    }

    private async Task<HttpStatusCode?> SendMailAsync(ReplicaFleet fleet)
    {
        var number = ++_mails;
        var status = await fleet.CallAsync($"mail?user=sender-{number % 5}&id=mail-{number}");
        if (status == HttpStatusCode.OK)
        {
            _acceptedMail.Enqueue($"mail-{number}");
        }

        return status;
    }

    private void Add(string client, TimeSpan pause, Func<Task<HttpStatusCode?>> call) => _clients.Add(Task.Run(async () =>
    {
        while (!_stopping.IsCancellationRequested)
        {
            if (await call() is { } status)
            {
                _answers.Enqueue((client, status));
            }

            await Task.Delay(pause, TimeProvider.System, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }));
}
