namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>A fact that needs a proxy and one of <see cref="SiteBackends"/>; skipped if either is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class BackendFactAttribute : FactAttribute
{
    /// <summary>Skips without the programs.</summary>
    public BackendFactAttribute(string proxy, string backend) =>
        Skip = new ProgramFactAttribute(proxy).Skip ?? SiteBackends.FindMissing(backend);
}
