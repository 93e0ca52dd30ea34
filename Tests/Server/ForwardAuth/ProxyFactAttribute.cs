namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>A fact that needs a proxy; skipped if the program is not on the PATH.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ProxyFactAttribute : FactAttribute
{
    /// <summary>Skips without the program.</summary>
    public ProxyFactAttribute(string program) => Skip = Programs.Find(program) is null ? $"{program} is not installed." : null;
}
