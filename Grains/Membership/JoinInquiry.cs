using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Throttle.Grains.Membership;

/// <summary>Asks the other hosts for their losses before this silo joins, and waits while a <see cref="SoleHost"/> wakes its sleeping buckets.</summary>
internal sealed partial class JoinInquiry(
    SiloAgents agents, IOptions<ClusterMembershipOptions> options, ILogger<JoinInquiry> log, ContactClock? clock = null)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestWithoutProgress = TimeSpan.FromSeconds(30);

    private readonly TimeProvider _time = clock?.Time ?? TimeProvider.System;

    /// <returns>The last report of each host; null for one that is silent.</returns>
    public Task<LossReport?[]> AskAsync(CancellationToken cancellationToken)
    {
        var others = agents.FindHosts();

        // After this time, a silent host has read of this silo in the membership table, or has closed its buckets.
        var patience = others.Length == 1 ? ClusterContact.LongestWithout(options.Value) : TimeSpan.Zero;
        return Task.WhenAll(others.Select(silo => AskAsync(silo, patience, cancellationToken)));
    }

    private async Task<LossReport?> AskAsync(SiloAddress silo, TimeSpan patience, CancellationToken cancellationToken)
    {
        for (var (least, progressAt) = (long.MaxValue, _time.GetTimestamp()); ;)
        {
            var report = (await agents.AskAsync<LossReport>(
                [silo], async agent => await agent.GetLossesAsync().ConfigureAwait(false), cancellationToken).ConfigureAwait(false))[0];
            if (report is { Claims: > 0 and var claims } && claims < least)
            {
                LogWaiting(log, least == long.MaxValue ? LogLevel.Information : LogLevel.Debug, silo, claims);
                (least, progressAt, patience) = (claims, _time.GetTimestamp(), LongestWithoutProgress);
            }

            if (agents.ActiveSilos.Length == 0)
            {
                // The last host is stopping. It cannot wake its rows, and has no silo to which it could hand its activations over.
                return report is null ? null : report with { LatestLossAge = TimeSpan.Zero };
            }

            if (report is { Claims: 0 } || !agents.ActiveSilos.Contains(silo) || _time.GetElapsedTime(progressAt) >= patience)
            {
                return report;
            }

            await Task.Delay(Pause, _time, cancellationToken).ConfigureAwait(false);
        }
    }

    [LoggerMessage(EventId = 1, Message = "This silo joins when {Silo} has woken its {Count} sleeping buckets")]
    private static partial void LogWaiting(ILogger log, LogLevel level, SiloAddress silo, long count);
}
