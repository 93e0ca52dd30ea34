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

    public IThrottle ThrottleOf(int caller) => _throttle;

    public Task EditAsync(Func<IRules, Task> edit) => edit(_throttle.Rules);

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
