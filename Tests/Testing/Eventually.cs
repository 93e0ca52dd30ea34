namespace Throttle.Testing;

/// <summary>Waits for something real to happen, such as a connection closing, by looking every few milliseconds.</summary>
public static class Eventually
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    /// <summary>Returns once the condition is true; fails after two minutes.</summary>
    /// <param name="isTrue">The condition.</param>
    /// <param name="expected">The condition in words, for the failure.</param>
    public static async Task IsTrueAsync(Func<Task<bool>> isTrue, string expected)
    {
        ArgumentNullException.ThrowIfNull(isTrue);
        var begin = TimeProvider.System.GetTimestamp();
        for (var looks = 1; !await isTrue(); looks++)
        {
            Assert.True(TimeProvider.System.GetElapsedTime(begin) < Patience.OfTest, $"Waited {Patience.OfTest}, and looked {looks} times, for this: {expected}.");

            // A loop without a pause would take the processor from what it waits for.
            await Task.Delay(Pause, TimeProvider.System);
        }
    }

    /// <inheritdoc cref="IsTrueAsync(Func{Task{bool}}, string)"/>
    public static Task IsTrueAsync(Func<bool> isTrue, string expected) => IsTrueAsync(() => Task.FromResult(isTrue()), expected);
}
