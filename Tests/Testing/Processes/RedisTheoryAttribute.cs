namespace Throttle.Testing;

/// <summary>A theory that needs a Redis of its own, and is skipped where none is installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RedisTheoryAttribute : TheoryAttribute
{
    public RedisTheoryAttribute() => Skip = Signals.Missing ?? RedisServer.Missing;
}
