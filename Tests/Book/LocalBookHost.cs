using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Testing.Book;

/// <summary>The in-process engine on a virtual clock. It has no storage and no servers that could fail.</summary>
public sealed class LocalBookHost : IBookHost, IDisposable
{
    private readonly VirtualTimeProvider _time = new(new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly LocalThrottle _throttle;

    public LocalBookHost() => _throttle = new([], new LocalThrottleOptions { TimeProvider = _time });

    public DateTimeOffset Now => _time.GetUtcNow();

    public (IThrottle Throttle, IRules Rules, TimeProvider Clock) ProcessOf(int caller) => (_throttle, _throttle.Rules, _time);

    public Task EditAsync(Func<IRules, Task> edit) => edit(_throttle.Rules);

    public Task EraseAsync(string key)
    {
        _throttle.Buckets.Erase(new(_throttle.Rules.Current, key, null), isDryRun: false);
        _throttle.Rules.Overrides.Erase([.. _throttle.Rules.Overrides.All().Where(each => each.Key == key)]);
        return Task.CompletedTask;
    }

    public Task PassAsync(TimeSpan time)
    {
        _time.Advance(time);
        return Task.CompletedTask;
    }

    public Task<bool> RestartAsync(int server, bool isCrash) => Task.FromResult(false);

    public bool Begin(Trouble trouble) => false;

    public Task MendAsync() => Task.CompletedTask;

    public void Dispose() => _throttle.Dispose();
}
