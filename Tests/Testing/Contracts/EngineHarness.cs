using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <summary>A running throttle with a clock that a test moves: what the contract suite needs of an engine.</summary>
public abstract class EngineHarness : IAsyncDisposable
{
    /// <summary>The throttle under test.</summary>
    public abstract IThrottle Throttle { get; }

    /// <summary>Its rules, to edit while it runs.</summary>
    public abstract IRules Rules { get; }

    /// <summary>The present instant of the engine's clock.</summary>
    public abstract DateTimeOffset Now { get; }

    /// <summary>Moves the clock and lets what comes due happen.</summary>
    public abstract Task AdvanceAsync(TimeSpan duration);

    /// <summary>Returns once every call of <c>AcquireAsync</c> that has started is answered, or waits for its turn.</summary>
    public virtual Task SettleAsync() => Task.CompletedTask;

    /// <summary>Returns once so many callers wait for the end of a delay. Unlike new calls, they may have been woken just before.</summary>
    public virtual Task SettleWaitersAsync(int callers, TimeSpan delay) => SettleAsync();

    /// <summary>Returns once the overrides of <see cref="Rules"/> are in force everywhere.</summary>
    public virtual Task SpreadOverridesAsync() => Task.CompletedTask;

    /// <inheritdoc/>
    public abstract ValueTask DisposeAsync();
}
