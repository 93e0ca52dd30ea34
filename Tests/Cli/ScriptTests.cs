namespace Throttle.Tests.Cli;

/// <summary>The scripts of the root, in a path with a space, with a <c>dotnet</c> that only prints.</summary>
public sealed class ScriptTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public ScriptTests()
    {
        Directory.CreateDirectory(_folder.PathOf("my sources/scripts"));
        foreach (var script in new[] { "run", "throttle", "test", "scripts/build.sh", "scripts/sdk.sh", "scripts/suites.sh" })
        {
            File.Copy(Path.Combine(Repository.Root, script), _folder.PathOf($"my sources/{script}"));
        }
    }

    public void Dispose() => _folder.Dispose();

    [UnixTheory]
    [InlineData("run", "", "needs the .NET 11 SDK")]
    [InlineData("throttle", "8.0.100", "needs the .NET 11 SDK")]
    [InlineData("test", "10.0.300", "needs the .NET 11 SDK")]
    [InlineData("run", "11.0.100", "lacks the ASP.NET Core runtime")]
    public async Task Script_WithoutAWholeSdk_SaysSoInOneLine(string script, string sdk, string expected)
    {
        var run = await RunAsync(script, sdk, runtime: "Microsoft.NETCore.App");

        Assert.Equal((1, ""), (run.ExitCode, run.Output));
        Assert.Contains(expected, Assert.Single(run.Error.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    [UnixFact]
    public async Task Throttle_AfterRun_BuildsOnlyIfASourceHasChanged()
    {
        Directory.CreateDirectory(_folder.PathOf("my sources/Server"));
        var source = _folder.Write("my sources/Server/console.js", "");
        Assert.True(await BuildsAsync("run"));
        Assert.False(await BuildsAsync("throttle"));
        Assert.False(await BuildsAsync("run"));

        File.SetLastWriteTimeUtc(source, File.GetLastWriteTimeUtc(source).AddHours(1));
        Assert.True(await BuildsAsync("throttle"));

        File.Delete(source);
        Assert.True(await BuildsAsync("throttle"));
        Assert.False(await BuildsAsync("run"));
    }

    [UnixFact]
    public async Task Run_FromAnotherFolder_SaysWhereRelativePathsStart()
    {
        var run = await RunAsync("run");

        Assert.Contains("my sources, so relative paths start there.", run.Error, StringComparison.Ordinal);
    }

    private async Task<bool> BuildsAsync(string script)
    {
        var run = await RunAsync(script);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Error.Contains("Building", StringComparison.Ordinal);
    }

    private Task<ProgramRun> RunAsync(string script, string sdk = "11.0.100", string runtime = "Microsoft.AspNetCore.App")
    {
        _folder.Write("dotnet", $$"""
            #!/usr/bin/env bash
            case $1 in
              --list-sdks) echo '{{sdk}} [/sdk]' ;;
              --list-runtimes) echo '{{runtime}} 11.0.0 [/shared]' ;;
              msbuild)
                mkdir -p {Cli,Silo}/bin/Release/net11.0
                touch Cli/bin/Release/net11.0/throttle.dll Silo/bin/Release/net11.0/Throttle.Silo.dll ;;
            esac
            """);
        return TestProcess.RunInAsync(_folder.Root, "bash", "-c", $"chmod +x dotnet && PATH=$PWD:$PATH bash 'my sources/{script}'");
    }
}
