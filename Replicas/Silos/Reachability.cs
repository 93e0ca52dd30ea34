using System.Net;
using System.Security.Authentication;
using Throttle.Client.Connections;
using Throttle.Core.Certificates;
using Throttle.Grains.Membership;
using Throttle.Grains.MemberTables;

namespace Throttle.Replicas;

/// <summary>Finds members that run, but that this replica cannot reach. Orleans would try to join them for minutes, and not say why it fails.</summary>
internal sealed class Reachability(IMemberRows table, string clusterId, CertificateFiles certificate)
{
    // A member that runs writes a heartbeat in this time, and has the latest certificate afterwards.
    private static readonly TimeSpan Watch = 2.5 * ServerRows.SignInterval;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <param name="trustsClocks">Whether to leave out members whose last heartbeat is old by this machine's clock.</param>
    /// <param name="cancellationToken">Ends the search.</param>
    public async Task<List<IPEndPoint>> FindUnreachableAsync(bool trustsClocks, CancellationToken cancellationToken)
    {
        var time = TimeProvider.System;
        var began = time.GetTimestamp();
        var silent = await FindSilentAsync(await ReadActiveAsync().ConfigureAwait(false), cancellationToken).ConfigureAwait(false);
        while (silent.Count > 0)
        {
            var isLast = time.GetElapsedTime(began) >= Watch;
            var now = time.GetUtcNow().UtcDateTime;
            var active = await ReadActiveAsync().ConfigureAwait(false);
            var alive = active.FindAll(row => silent.Exists(before => HasSigned(before, row)));
            if (alive.Count > 0)
            {
                await Task.Delay(ServerRows.SignInterval, time, cancellationToken).ConfigureAwait(false);
                return await ConfirmAsync(alive, cancellationToken).ConfigureAwait(false);
            }

            silent.RemoveAll(row => isLast || (trustsClocks && now - row.IAmAliveTime > Watch) || !active.Exists(IsSame(row)));
            await Task.Delay(silent.Count > 0 ? Pause : TimeSpan.Zero, time, cancellationToken).ConfigureAwait(false);
        }

        return [];
    }

    private static Predicate<MembershipEntry> IsSame(MembershipEntry row) => other => other.SiloAddress.Equals(row.SiloAddress);

    private static bool HasSigned(MembershipEntry before, MembershipEntry row) => IsSame(before)(row) && row.IAmAliveTime != before.IAmAliveTime;

    /// <summary>A member may have been busy, or about to leave.</summary>
    private async Task<List<IPEndPoint>> ConfirmAsync(List<MembershipEntry> alive, CancellationToken cancellationToken)
    {
        var silent = await FindSilentAsync(alive, cancellationToken).ConfigureAwait(false);
        var active = await ReadActiveAsync().ConfigureAwait(false);
        return [.. silent.Where(before => active.Exists(row => HasSigned(before, row))).Select(row => row.SiloAddress.Endpoint)];
    }

    private async Task<List<MembershipEntry>> ReadActiveAsync()
    {
        var stored = await table.ReadAsync(clusterId).ConfigureAwait(false);
        return [.. (stored?.Members ?? []).Select(member => member.Item1).Where(row => row.Status == SiloStatus.Active)];
    }

    private async Task<List<MembershipEntry>> FindSilentAsync(List<MembershipEntry> rows, CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(rows.Select(row => AnswersAsync(row, cancellationToken))).ConfigureAwait(false);
        return [.. rows.Where((_, index) => !answers[index])];
    }

    private async Task<bool> AnswersAsync(MembershipEntry row, CancellationToken cancellationToken)
    {
        try
        {
            return await SiloContact.TryAsync(row.SiloAddress.Endpoint, certificate, cancellationToken).ConfigureAwait(false);
        }
        catch (AuthenticationException)
        {
            // Another program has that address here.
            return false;
        }
    }
}
