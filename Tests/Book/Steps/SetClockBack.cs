namespace Throttle.Testing.Book.Steps;

/// <summary>All servers stop, and start again with clocks that are ten minutes behind. No deadline may lie in that time.</summary>
internal sealed record SetClockBack : BookStep
{
    private static readonly TimeSpan Time = TimeSpan.FromMinutes(10);

    protected override string Text => $"restart all servers with the clock {Time} behind";

    public override async Task<bool> RunAsync(BookRun run)
    {
        var now = run.Book.Now;
        if (run.Book.Deadlines.Append(run.Book.PausedUntil).Any(deadline => deadline <= now && deadline > now - Time - AccountBook.LongestStep)
            || !await run.Host.SetClockBackAsync(Time))
        {
            return false;
        }

        run.Book.StartAnew(run.Host.Now);
        return true;
    }
}
