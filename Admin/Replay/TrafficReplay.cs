using System.Buffers.Binary;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Server.Replay;

/// <summary>Replays recorded traffic against rules. The engine is that of a server, on a clock that the recording moves.</summary>
public static class TrafficReplay
{
    private const long Unbounded = 1L << 50;

    /// <summary>Replays all lines.</summary>
    /// <param name="rules">The rules to try.</param>
    /// <param name="lines">The recording.</param>
    /// <param name="output">Receives the answer to each request as a line of JSON; null for none.</param>
    /// <param name="pace">Delays the lines; null to replay them as fast as possible.</param>
    /// <param name="progress">Receives the number of replayed lines now and then; null for none.</param>
    /// <param name="cancellationToken">Stops between two lines.</param>
    /// <exception cref="IOException">The output cannot be written.</exception>
    public static Task<ReplayTotals> RunAsync(
        RuleSet rules,
        ReplayLines lines,
        Stream? output = null,
        ReplayPace? pace = null,
        Action<long>? progress = null,
        CancellationToken cancellationToken = default) =>
        RunWithinAsync(memoryBytes: null, rules, lines, output, pace, progress, cancellationToken);

    /// <summary>The same in a server, which needs its memory for its own buckets; with null bytes, memory does not bound them.</summary>
    /// <exception cref="InvalidDataException">The buckets do not fit, so the totals would be wrong.</exception>
    internal static async Task<ReplayTotals> RunWithinAsync(
        long? memoryBytes,
        RuleSet rules,
        ReplayLines lines,
        Stream? output = null,
        ReplayPace? pace = null,
        Action<long>? progress = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(rules);
        ArgumentNullException.ThrowIfNull(lines);
        var first = lines.Sorted.First;
        var totals = new ReplayTotals(rules, first, lines.Sorted.Last);
        var clock = new VirtualTimeProvider(new DateTimeOffset(first, TimeSpan.Zero));
        long leases = 0;
        var lacksRoom = false;
        await using var throttle = new LocalThrottle(
            new LocalRules(rules.Rules),
            new LocalThrottleOptions
            {
                TimeProvider = clock,
                MemoryBytes = memoryBytes ?? Unbounded,
                OnNoRoom = _ => lacksRoom = true,

                // Leases are numbered, not random: a replay writes the same bytes each time.
                NewLeaseId = () => new Guid(0, 0, 0, BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(Interlocked.Increment(ref leases)))),
            });
        using var writer = output is null ? null : new ReplayWriter(output);
        await new ReplayRun(throttle, rules, clock, totals).RunAsync(lines, writer, pace, progress, cancellationToken).ConfigureAwait(false);
        if (lacksRoom && memoryBytes is not null)
        {
            throw new InvalidDataException("The log has more keys than fit into this server's memory; shorten it, or use throttle replay.");
        }

        return totals;
    }
}
