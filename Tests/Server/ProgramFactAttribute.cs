namespace Throttle.Tests.Server;

/// <summary>A fact that needs a program; skipped if it is not on the PATH.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ProgramFactAttribute : FactAttribute
{
    /// <summary>Skips without the program.</summary>
    public ProgramFactAttribute(string program) => Skip = Programs.Find(program) is null ? $"{program} is not installed." : null;
}
