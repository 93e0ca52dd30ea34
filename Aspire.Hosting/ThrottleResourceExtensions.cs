using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Adds a Throttle server to an AppHost. <c>WithArgs</c> passes any further option of <c>throttle serve</c>.</summary>
public static class ThrottleResourceExtensions
{
    /// <summary>Adds a server on free loopback ports, with the sample rules, a health check, and telemetry for the dashboard.</summary>
    /// <param name="builder">The AppHost.</param>
    /// <param name="name">The name of the resource, and of its connection string.</param>
    /// <param name="command">The <c>throttle</c> command: a name on the PATH, or a path from the AppHost's folder.</param>
    public static IResourceBuilder<ThrottleResource> AddThrottle(this IDistributedApplicationBuilder builder, [ResourceName] string name, string command = "throttle")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(command);
        var program = Path.GetFileName(command) == command ? command : Path.GetFullPath(command, builder.AppHostDirectory);
        var server = new ThrottleResource(name, program, builder.AppHostDirectory);
        return builder.AddResource(server)
            .WithArgs("serve")
            .WithHttpEndpoint(name: ThrottleResource.Http)
            .WithHttpEndpoint(name: ThrottleResource.Grpc, env: "THROTTLE_Grpc__Port")
            .WithEndpoint(ThrottleResource.Grpc, endpoint => endpoint.Transport = "http2")
            .WithEnvironment("THROTTLE_Urls", ReferenceExpression.Create($"http://127.0.0.1:{server.HttpEndpoint.Property(EndpointProperty.TargetPort)}"))
            .WithEnvironment("THROTTLE_Redis__Port", "0")
            .WithHttpHealthCheck("/health/ready", endpointName: ThrottleResource.Http)
            .WithOtlpExporter();
    }

    /// <summary>Takes the rules from a file. The server follows the file, and never writes it.</summary>
    /// <param name="builder">The server.</param>
    /// <param name="path">The path of the file, from the AppHost's folder.</param>
    /// <exception cref="FileNotFoundException">There is no such file.</exception>
    public static IResourceBuilder<ThrottleResource> WithRules(this IResourceBuilder<ThrottleResource> builder, string path)
    {
        var file = FullPathOf(builder, path);
        return File.Exists(file)
            ? builder.WithEnvironment("THROTTLE_Rules", file).WithEnvironment("THROTTLE_RulesReadOnly", "true")
            : throw new FileNotFoundException($"The rule file '{file}' does not exist; give its path from the AppHost's folder.", file);
    }

    /// <summary>Keeps quotas, balances and queued work across restarts.</summary>
    /// <param name="builder">The server.</param>
    /// <param name="path">The path of a folder, from the AppHost's folder. The server creates it.</param>
    public static IResourceBuilder<ThrottleResource> WithDataFolder(this IResourceBuilder<ThrottleResource> builder, string path) =>
        builder.WithEnvironment("THROTTLE_Cluster__Data", FullPathOf(builder, path)).WithEnvironment("THROTTLE_Cluster__GatewayPort", "0");

    private static string FullPathOf(IResourceBuilder<ThrottleResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        return Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
    }
}
