namespace Throttle.Testing;

/// <summary>Skips all tests of a class where a <see cref="RedisFactAttribute"/> would be skipped, also the inherited ones.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class NeedsRedisAttribute : Attribute
{
    /// <summary>The reason to skip; null if Redis can run.</summary>
    public static string? Missing => new RedisFactAttribute().Skip;
}
