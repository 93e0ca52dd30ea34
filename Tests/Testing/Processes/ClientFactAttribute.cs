namespace Throttle.Testing;

/// <summary>A fact that runs a script of <c>Tests/Clients</c>; skipped where its program or its package is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ClientFactAttribute : FactAttribute
{
    /// <summary>Skips without what the script needs.</summary>
    /// <param name="script">The script's name, such as <c>ioredis.js</c>.</param>
    /// <param name="package">The package that it uses.</param>
    public ClientFactAttribute(string script, string package)
    {
        ArgumentNullException.ThrowIfNull(script);
        (Script, Package) = (script, package);
        Skip = script.EndsWith(".py", StringComparison.Ordinal)
            ? ClientScript.FindPython(package) is null ? $"The package {package} of Python is not installed (Debian's python3-{package})." : null
            : Programs.Find("node") is null ? "Node.js (node) is not installed."
            : Directory.Exists(Path.Combine(ClientScript.Folder, "node_modules", package)) ? null
            : $"The package {package} is not installed in Tests/Clients (npm ci).";
    }

    /// <summary>The script's name.</summary>
    public string Script { get; }

    /// <summary>The package that it uses.</summary>
    public string Package { get; }
}
