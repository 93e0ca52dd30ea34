using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Testing.Book.Laws;

/// <summary>An engine that runs a history. Its clock starts at <see cref="History.Start"/>, and its calls take no time.</summary>
public interface ILawHost
{
    DateTimeOffset Now { get; }

    IBucketList Buckets { get; }

    /// <inheritdoc cref="IBookHost.ProcessOf"/>
    (IThrottle Throttle, IRules Rules, TimeProvider Clock) ProcessOf(int caller);

    /// <inheritdoc cref="IBookHost.EditAsync"/>
    Task EditAsync(Func<IRules, Task> edit);

    /// <summary>Lets time pass until exactly this instant.</summary>
    Task AdvanceToAsync(DateTimeOffset instant);

    /// <summary>Makes the engine drop the state that it believes it does not need. This may take a few minutes.</summary>
    Task EvictAsync(Eviction eviction);
}
