namespace Throttle.Testing;

/// <summary>
/// The only place that says how long a test, or anything that it starts, waits in real time. Each time-out is longer than those of the steps
/// inside it. A test of a time-out drives a <c>SkippingClock</c> or a virtual clock instead.
/// </summary>
public static class Patience
{
    /// <summary>The time-outs of a client of Redis, as options of its connection string.</summary>
    public const string OfRedis = "connectTimeout=60000,syncTimeout=60000";

    /// <summary>The same as the query of a URL.</summary>
    public const string OfRedisUrl = "connectTimeout=60000&syncTimeout=60000";

    /// <summary>The time-outs of a client of PostgreSQL, as options of its connection string.</summary>
    public const string OfPostgres = "Timeout=60;Command Timeout=60";

    /// <summary>The same as the query of a URL.</summary>
    public const string OfPostgresUrl = "connect_timeout=60&command_timeout=60";

    /// <summary>The detection time of silos that no test kills.</summary>
    public const string OfDetection = "10m";

    /// <summary>One step of the product, such as a write. A grain must still answer before Orleans gives its call up, after 30 seconds.</summary>
    public static readonly TimeSpan OfStep = TimeSpan.FromSeconds(20);

    /// <summary>A whole call of any client.</summary>
    public static readonly TimeSpan OfCall = TimeSpan.FromMinutes(1);

    /// <summary>One wait of a test, after which the test fails.</summary>
    public static readonly TimeSpan OfTest = TimeSpan.FromMinutes(2);
}
