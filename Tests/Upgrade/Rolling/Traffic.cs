using System.Collections.Concurrent;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>Runs the loads side by side until it is stopped.</summary>
internal sealed class Traffic : IDisposable
{
    private readonly ILoad[] _loads;
    private readonly ConcurrentDictionary<ILoad, int> _steps;
    private readonly Task[] _running;
    private volatile bool _isStopping;

    /// <summary>Starts the loads. Each continues after its number of <paramref name="steps"/>, and raises it.</summary>
    public Traffic(ILoad[] loads, ConcurrentDictionary<ILoad, int> steps, Counts counts)
    {
        _loads = loads;
        _steps = steps;
        _running = [.. loads.Select(load => RunAsync(load, counts))];
    }

    /// <summary>Waits until every load has used every route in the cluster as it is now.</summary>
    public async Task CompleteStageAsync()
    {
        var goals = _loads.ToDictionary(load => load, load => _steps[load] + load.StepsPerStage + 1);
        while (_loads.Any(load => _steps[load] < goals[load]))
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

    private async Task RunAsync(ILoad load, Counts counts)
    {
        while (!_isStopping)
        {
            await load.StepAsync(_steps.GetOrAdd(load, 0), counts);
            _steps[load]++;
            await Task.Delay(load.Pause, TimeProvider.System);
        }
    }
}
