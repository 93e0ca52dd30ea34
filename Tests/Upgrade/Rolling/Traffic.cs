namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>Runs the loads side by side until it is stopped.</summary>
internal sealed class Traffic : IDisposable
{
    private readonly ILoad[] _loads;
    private readonly int[] _steps;
    private readonly Task[] _running;
    private volatile bool _isStopping;

    public Traffic(ILoad[] loads, Counts counts)
    {
        (_loads, _steps) = (loads, new int[loads.Length]);
        _running = [.. loads.Select((load, i) => RunAsync(load, i, counts))];
    }

    /// <summary>Waits until every load has used every route in the cluster as it is now.</summary>
    public async Task CompleteStageAsync()
    {
        int[] goals = [.. _loads.Select((load, i) => Volatile.Read(ref _steps[i]) + load.StepsPerStage + 1)];
        while (goals.Where((goal, i) => Volatile.Read(ref _steps[i]) < goal).Any())
        {
            // A load that is stuck ends with a time-out, which is thrown here.
            await await Task.WhenAny([.. _running, Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System)]);
        }
    }

    /// <summary>Lets every load finish its step.</summary>
    public Task StopAsync()
    {
        _isStopping = true;
        return Task.WhenAll(_running);
    }

    public void Dispose() => _isStopping = true;

    private async Task RunAsync(ILoad load, int place, Counts counts)
    {
        while (!_isStopping)
        {
            await load.StepAsync(_steps[place], counts);
            Interlocked.Increment(ref _steps[place]);
            await Task.Delay(load.Pause, TimeProvider.System);
        }
    }
}
