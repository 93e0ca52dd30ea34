namespace Throttle.Testing.Book.Steps;

/// <summary>A server crashes or stops between two calls, and another one takes its place.</summary>
internal sealed record Restart(int Server, bool IsCrash) : BookStep
{
    protected override string Text => $"{(IsCrash ? "crash" : "stop")} and restart server {Server}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (await run.Host.RestartAsync(Server, IsCrash))
        {
            run.Book.Crash();
        }

        return true;
    }
}
