namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>Waits for outcomes instead of fixed times, so that a busy machine only makes a run longer.</summary>
internal static class Wait
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    /// <summary>Repeats an attempt until it gives null instead of a reason for its failure.</summary>
    public static async Task ForAsync(string goal, Func<Task<string?>> attempt, int pauseMs = 100)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (await attempt() is { } reason)
        {
            if (TimeProvider.System.GetElapsedTime(began) > Patience)
            {
                throw new TimeoutException($"Waited {Patience} for {goal}: {reason}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(pauseMs), TimeProvider.System);
        }
    }
}
