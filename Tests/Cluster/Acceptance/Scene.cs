using Throttle.Core.Usage;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>One cell at play. A row sends callers through the column's way in, and reads who has reached the handler.</summary>
internal sealed class Scene : IAsyncDisposable
{
    private readonly TableHosts _hosts;
    private readonly IWayIn _way;
    private readonly ITableEngine _engine;
    private readonly Callers _callers;
    private readonly int _number;

    private Scene(TableHosts hosts, IWayIn way, ITableEngine engine)
    {
        _hosts = hosts;
        _way = way;
        _engine = engine;
        _callers = new(hosts);
        _number = hosts.NextCell();
    }

    public bool HasCluster => _engine is not InProcessEngine;

    public Caller Ann => Customer("ann");

    public Caller Bob => Customer("bob");

    /// <summary>The second of the scene in which each caller has entered the handler, in order.</summary>
    public decimal[] Seconds => [.. _hosts.Handler.Entries.Select(entry => entry.Second)];

    /// <summary>Puts the rules in force with unused buckets. The scene begins at a full hour.</summary>
    public static async Task<Scene> StartAsync(TableHosts hosts, Column column, string[] rules)
    {
        var engine = column.Engine(hosts);
        await engine.BeginAsync([.. rules.Select(Row.ReadRule)]);
        var pastTheHour = hosts.Clock.GetUtcNow().UtcTicks % TimeSpan.TicksPerHour;
        await hosts.Cluster.AdvanceAsync(TimeSpan.FromTicks(TimeSpan.TicksPerHour - pastTheHour));
        hosts.Handler.Begin();
        return new(hosts, column.Open(hosts), engine);
    }

    /// <summary>Returns a caller with a key of this cell, so that no client remembers anything about it.</summary>
    public Caller Customer(string name) => new(FormattableString.Invariant($"{name}-{_number}"));

    /// <summary>Returns the seconds in which one user has entered the handler.</summary>
    public decimal[] SecondsOf(Caller caller) =>
        [.. _hosts.Handler.Entries.Where(entry => entry.User == caller.User).Select(entry => entry.Second)];

    /// <summary>Sends calls in turn, and asserts how many of them enter the handler before the clock moves.</summary>
    public async Task ExpectAsync(Caller caller, int calls, int through)
    {
        var entered = await SendAsync(caller, calls);
        Assert.True(entered == through, $"{entered} of {calls} calls of {caller.User} have reached the handler; expected {through}.");
    }

    /// <summary>Sends each call when the one before it has ended or waits.</summary>
    /// <returns>The number of callers that have entered the handler meanwhile.</returns>
    public async Task<int> SendAsync(Caller caller, int calls)
    {
        var before = Seconds.Length;
        for (var i = 0; i < calls; i++)
        {
            await SendAtOnceAsync(caller, 1);
        }

        return Seconds.Length - before;
    }

    /// <summary>Sends calls that race each other, and returns when each has ended or waits.</summary>
    public Task SendAtOnceAsync(Caller caller, int calls)
    {
        for (var i = 0; i < calls; i++)
        {
            _callers.Start(() => _way.CallAsync(caller));
        }

        return _callers.SettleAsync();
    }

    /// <summary>Lets time pass.</summary>
    public Task PassAsync(decimal seconds) => _callers.PassAsync(TimeSpan.FromTicks((long)(seconds * TimeSpan.TicksPerSecond)));

    /// <summary>Lets time pass until every caller has ended.</summary>
    public Task FinishAsync() => _callers.FinishAsync();

    /// <summary>Replaces the rules. Then a second passes, because a client may follow an edit a little late.</summary>
    public async Task EditAsync(params string[] rules)
    {
        await _engine.EditAsync([.. rules.Select(Row.ReadRule)]);
        await PassAsync(1);
    }

    /// <summary>Takes permits of a rule past the way in, as another application does.</summary>
    public async Task TakeElsewhereAsync(string rule, Caller caller, int permits)
    {
        var decision = await _engine.Throttle.AcquireAsync(caller.Request with { Rule = rule, Cost = permits });
        decision.ThrowIfRefused();
    }

    /// <summary>From now on, no new bucket of a persisted rule can answer.</summary>
    public Task BeginOutageAsync() => _engine.BeginOutageAsync();

    /// <summary>Ends the outage. Then a minute passes, in which the product may notice that.</summary>
    public async Task EndOutageAsync()
    {
        await _engine.EndOutageAsync();
        await PassAsync(60);
    }

    /// <summary>Returns the usage of a rule, as the console shows it. The counts include those of earlier cells.</summary>
    public async Task<UsageCounts> UsageAsync(string rule)
    {
        var report = await _engine.UsageAsync();
        return report.Rows.Where(row => row.Rule == rule).Aggregate(default(UsageCounts), (sum, row) => sum + row.Counts);
    }

    /// <summary>Leaves no caller and no outage to the next cell, even after a failure.</summary>
    public async ValueTask DisposeAsync()
    {
        await _engine.EndOutageAsync();
        await _callers.FinishAsync();
        (_way as IDisposable)?.Dispose();
    }
}
