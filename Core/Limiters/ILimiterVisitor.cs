using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>Receives a limiter together with the type of its state.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ILimiterVisitor<out TResult>
{
    /// <summary>Called once, with the limiter.</summary>
    TResult Visit<TState>(ILimiter<TState> limiter)
        where TState : struct;
}
