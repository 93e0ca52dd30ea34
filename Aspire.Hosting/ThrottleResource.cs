namespace Aspire.Hosting.ApplicationModel;

/// <summary>A Throttle server that runs as a process on this machine.</summary>
/// <param name="name">The name of the resource, and of its connection string.</param>
/// <param name="command">The name or the path of the <c>throttle</c> command.</param>
/// <param name="workingDirectory">The folder in which relative paths start.</param>
public sealed class ThrottleResource(string name, string command, string workingDirectory)
    : ExecutableResource(name, command, workingDirectory), IResourceWithConnectionString
{
    internal const string Http = "http";
    internal const string Grpc = "grpc";

    /// <summary>The endpoint of the HTTP API and the console.</summary>
    public EndpointReference HttpEndpoint => new(this, Http);

    /// <summary>The endpoint for gRPC clients.</summary>
    public EndpointReference GrpcEndpoint => new(this, Grpc);

    /// <summary>The connection string for <c>AddThrottleRemote</c>.</summary>
    public ReferenceExpression ConnectionStringExpression => ReferenceExpression.Create($"Endpoint={GrpcEndpoint.Property(EndpointProperty.Url)}");
}
