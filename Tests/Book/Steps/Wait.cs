namespace Throttle.Testing.Book.Steps;

/// <summary>Lets time pass.</summary>
internal sealed record Wait(TimeSpan Time) : BookStep
{
    protected override string Text => $"wait {Time}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        await run.Host.PassAsync(Time);
        return true;
    }
}
