using Throttle.Tests.Harness.Faults;

namespace Throttle.Tests.Harness.Kills;

/// <summary>Uses up the quotas of one user after the other, and keeps asking for those that are used up.</summary>
/// <param name="server">The server.</param>
/// <param name="name">The first part of the users' names.</param>
/// <param name="random">Chooses among the old users.</param>
internal sealed class QuotaLoad(ServerClient server, string name, Random random) : ILoad
{
    /// <summary>The quota of each user, for a day from the first call on.</summary>
    public const int Limit = 50;

    // One user's granted permits.
    private readonly List<int> _granted = [0];

    public bool HasBegun { get; private set; }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            var isNewest = random.Next(4) > 0;
            var user = isNewest ? _granted.Count - 1 : random.Next(_granted.Count);
            if (await AskAsync(user) == Outcome.Refused && isNewest)
            {
                _granted.Add(0);
            }
        }
    }

    public async Task FinishAsync(KillFigures figures)
    {
        for (var user = 0; user < _granted.Count; user++)
        {
            while (await AskAsync(user) != Outcome.Refused)
            {
            }
        }

        figures.Granted += _granted.Sum();
        figures.Beyond += _granted.Sum(granted => Math.Max(0, granted - Limit));
        figures.Wasted += _granted.Sum(granted => Math.Max(0, Limit - granted));
    }

    private async Task<Outcome> AskAsync(int user)
    {
        var outcome = await server.AskAsync("user", $"{name}-{user}");
        _granted[user] += outcome == Outcome.Granted ? 1 : 0;
        HasBegun |= outcome == Outcome.Granted;
        return outcome;
    }
}
