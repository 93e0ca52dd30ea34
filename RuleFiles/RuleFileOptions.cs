namespace Throttle.Server.RuleFiles;

/// <summary>Options for watching a rule file.</summary>
public sealed record RuleFileOptions
{
    /// <summary>The interval between regular checks of the file, in addition to notifications; 10 ms to 1 hour, half a second by default.</summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The time for which an edit must stay unchanged before it is applied, so that partly written files are not read; 0 to 10 s, 100 ms by default.
    /// </summary>
    public TimeSpan SettleTime { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The clock for both times. It is real time by default, even if the limiters use a virtual clock, because files change in real time.
    /// </summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Whether to watch the file. <see cref="RuleFile.CheckAsync"/> reads the file in any case.</summary>
    public bool IsWatched { get; init; } = true;

    /// <summary>Whether to use the notifications of the operating system in addition to regular checks.</summary>
    public bool UseNotices { get; init; } = true;

    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    internal void Check()
    {
        ArgumentNullException.ThrowIfNull(Clock);
        if (PollInterval < TimeSpan.FromMilliseconds(10) || PollInterval > TimeSpan.FromHours(1))
        {
            throw new ArgumentOutOfRangeException(nameof(PollInterval), PollInterval, $"{nameof(PollInterval)} is {PollInterval}; use 10 ms to 1 hour.");
        }

        if (SettleTime < TimeSpan.Zero || SettleTime > TimeSpan.FromSeconds(10))
        {
            throw new ArgumentOutOfRangeException(nameof(SettleTime), SettleTime, $"{nameof(SettleTime)} is {SettleTime}; use 0 to 10 s.");
        }
    }
}
