namespace Throttle.Testing;

/// <summary>A test that starts PostgreSQL; skipped where that cannot be.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class PostgresFactAttribute : FactAttribute
{
    /// <summary>Skips on Windows, and where PostgreSQL is not installed.</summary>
    public PostgresFactAttribute() => Skip = Signals.Missing ?? PostgresServer.Missing;
}
