namespace Throttle.Tests.Cli.Documents;

/// <summary>A theory about commands of the documents; skipped where a program is missing that they use.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class DocumentTheoryAttribute : TheoryAttribute
{
    /// <summary>Skips without bash, curl or redis-cli.</summary>
    public DocumentTheoryAttribute()
    {
        var missing = Array.Find(["bash", "curl", "redis-cli"], name => Programs.Find(name) is null);
        Skip = missing is null ? Signals.Missing : $"{missing} is not installed.";
    }
}
