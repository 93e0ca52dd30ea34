using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Throttle.Tests.Server.Applications;

namespace Throttle.Tests.Cli;

/// <summary>The command line against the admin API of an application.</summary>
public sealed class ApplicationPrefixTests
{
    private static readonly string[] Commands =
    [
        "status", "rules show", "usage", "top", "why acme", "buckets", "failed mail", "overrides set api acme unlimited --until 1h",
        "overrides remove api acme", "reset api acme", "rules rename api other", "rules history", "audit",
    ];

    [Fact]
    public async Task Commands_InAnOpenApplication_Work()
    {
        await using var app = new ConsoleApplication { Map = web => web.MapThrottleConsole("/throttle").AllowAnonymous() };
        await app.StartAsync(user: null);
        await app.AcquireAsync("acme");

        foreach (var command in Commands)
        {
            var run = await CommandRun.RunAsync([.. command.Split(' '), "--server", $"{app.Address}/throttle"]);
            Assert.True(run.ExitCode == 0, $"{command}: {run.Error}");
        }
    }

    [Fact]
    public async Task Command_UnderAPolicy_NeedsItsToken()
    {
        await using var app = new ConsoleApplication
        {
            Map = web => web.MapThrottleConsole("/throttle").RequireAuthorization(policy => policy.RequireAssertion(
                caller => ((HttpContext)caller.Resource!).Request.Headers.Authorization == "Bearer token-of-the-application")),
        };
        await app.StartAsync(user: null);
        string[] reset = ["reset", "api", "acme", "--server", $"{app.Address}/throttle"];

        var refused = await CommandRun.RunAsync(reset);
        var admitted = await CommandRun.RunAsync([.. reset, "--token", "token-of-the-application"]);

        Assert.Contains("401 Unauthorized; give a token", refused.Error, StringComparison.Ordinal);
        Assert.Equal(0, admitted.ExitCode);
    }
}
