using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Throttle.Core.Limiters;

/// <summary>The state of a bucket whose limit has a <see cref="LimiterSpec.Lockout"/>.</summary>
/// <typeparam name="TState">The state of the algorithm.</typeparam>
[StructLayout(LayoutKind.Auto)]
[EditorBrowsable(EditorBrowsableState.Never)]
public struct LockoutState<TState>
    where TState : struct
{
    internal KeyLockout Lockout;

    /// <summary>The state of the algorithm. During a lockout, it stays at the instant at which the lockout began.</summary>
    internal TState Inner;

    internal LockoutState(KeyLockout lockout, TState inner) => (Lockout, Inner) = (lockout, inner);
}
