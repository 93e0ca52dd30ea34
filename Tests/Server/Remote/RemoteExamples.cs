using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Throttle.Tests.Server.Remote;

/// <summary>The documents' example of a remote throttle.</summary>
internal static class RemoteExamples
{
    public static void Add(HostApplicationBuilder builder)
    {
        // snippet: remote
        builder.Services.AddThrottleRemote("http://127.0.0.1:8081", options => options.Timeout = TimeSpan.FromSeconds(1));

        // end snippet
    }
}
