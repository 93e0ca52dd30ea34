using Throttle.Client;
using Throttle.Core.Time;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Client;

public sealed class BackgroundLoopsTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly VirtualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly LoggedWarnings _log = new();
    private readonly TestClock _clock;
    private readonly BackgroundLoops _loops;
    private int _steps;

    public BackgroundLoopsTests()
    {
        _clock = new(_time);
        _loops = new(_clock, _log);
    }

    public void Dispose() => _loops.Dispose();

    [Fact]
    public async Task Repeat_UntilTheStop_RunsOneStepAfterEachPause()
    {
        _loops.Repeat("The count", () => Second, () => _steps++);
        Assert.Equal(0, _steps);

        await PassAsync(seconds: 3);
        await _loops.StopAsync();
        _time.Advance(Second);

        Assert.Equal(3, _steps);
        Assert.Empty(_log.Lines);
    }

    /// <summary>Orleans throws a cancellation when an activation takes too long. Only the loop's own stop ends it.</summary>
    [Theory]
    [InlineData(typeof(InvalidOperationException))]
    [InlineData(typeof(OperationCanceledException))]
    public async Task Run_LoopThatThrows_StartsAgainAndLogsOnceAMinute(Type failure)
    {
        _loops.Run("The count", () =>
        {
            _steps++;
            throw (Exception)Activator.CreateInstance(failure)!;
        });

        await PassAsync(seconds: 59);
        Assert.Equal(60, _steps);
        Assert.Matches($"^The count has failed.*{failure.Name}", Assert.Single(_log.Lines));

        await PassAsync(seconds: 1);
        Assert.Equal(2, _log.Lines.Count);
    }

    [Fact]
    public async Task Stop_DuringAStep_WaitsForItAndLogsNothing()
    {
        var step = new TaskCompletionSource();
        _loops.Run("The step", () => step.Task);
        await _loops.CancelAsync();

        var stopping = _loops.StopAsync();
        Assert.False(stopping.IsCompleted);
        step.SetException(new IOException("The connection is closed."));
        await stopping;

        Assert.Empty(_log.Lines);
    }

    private async Task PassAsync(int seconds)
    {
        for (var passed = 0; passed < seconds; passed++)
        {
            _time.Advance(Second);
            await Eventually.IsTrueAsync(() => _clock.IsArmedFor(_time.GetTimestamp() + Second.Ticks), "the loop pauses again");
        }
    }
}
