using System.Net;
using System.Security.Authentication;
using Throttle.Client.Connections;
using Throttle.Core.Certificates;
using Throttle.Core.Time;
using Throttle.Grains.Stores;
using Throttle.Server.Hosting;
using Throttle.Silo.Stores;

namespace Throttle.Silo;

/// <summary>Waits, before a silo starts, until the list of the cluster's members is reachable.</summary>
internal static class Members
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Waits until the primary silo listens.</summary>
    /// <param name="addresses">The addresses of this silo and of the primary, which must be another silo.</param>
    /// <param name="certificate">The certificate of this silo; null for connections without encryption.</param>
    /// <param name="joinTimeout">The longest wait.</param>
    /// <param name="say">Receives one message if the primary does not listen yet.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ServerStartException">The primary did not listen in time, or the two silos refuse each other.</exception>
    public static async Task WaitForPrimaryAsync(
        MemberAddresses addresses, CertificateFiles? certificate, TimeSpan joinTimeout, Action<string> say, CancellationToken cancellationToken)
    {
        var primary = addresses.Primary!;
        using var timeout = new CancellationTokenSource(joinTimeout, TimeProvider.System);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            for (var isFirst = true; !await TryAsync(primary, certificate, either.Token).ConfigureAwait(false); isFirst = false)
            {
                if (isFirst)
                {
                    say($"Waiting for the primary silo at {primary}. To start a new cluster here, use --primary {addresses.Silo}.");
                }

                await Task.Delay(Pause, TimeProvider.System, either.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ServerStartException(
                [$"No silo answers at {primary} within {Durations.Format(joinTimeout.Ticks)}; start the primary first, or name it with --primary."]);
        }
    }

    /// <summary>Connects to the store, and waits for it up to the join time-out.</summary>
    /// <exception cref="ServerStartException">The store did not answer in time, or refuses this silo.</exception>
    public static async Task<SharedStore> WaitForStoreAsync(MemberOptions member, Action<string> say, CancellationToken cancellationToken)
    {
        var (startedAt, longest) = (TimeProvider.System.GetTimestamp(), Durations.Format(member.JoinTimeout.Ticks));
        for (var isFirst = true; ; isFirst = false)
        {
            SharedStore? store = null;
            try
            {
                store = await SharedStore.ConnectAsync(member.Store!, member.ServiceId, mayCreate: true, cancellationToken).ConfigureAwait(false);
                await store.Members.CreateAsync(member.ClusterId).ConfigureAwait(false);
                await store.Members.ReadAsync(member.ClusterId).ConfigureAwait(false);
                return store;
            }
            catch (IOException e)
            {
                await (store?.DisposeAsync() ?? default).ConfigureAwait(false);
                if (e is StoreRefusedException || TimeProvider.System.GetElapsedTime(startedAt) >= member.JoinTimeout)
                {
                    throw new ServerStartException([e is StoreRefusedException ? e.Message : $"{e.Message} The server has waited for {longest} (--join-timeout)."]);
                }

                if (isFirst)
                {
                    say($"{e.Message} Waiting for it for up to {longest}.");
                }
            }

            await Task.Delay(Pause, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Connects to another silo, and closes the connection again.</summary>
    /// <returns>Whether the silo answers.</returns>
    /// <exception cref="ServerStartException">The two silos refuse each other.</exception>
    public static async Task<bool> TryAsync(IPEndPoint silo, CertificateFiles? certificate, CancellationToken cancellationToken)
    {
        try
        {
            return await SiloContact.TryAsync(silo, certificate, cancellationToken).ConfigureAwait(false);
        }
        catch (AuthenticationException e)
        {
            throw new ServerStartException([$"{e.Message}; all silos of a cluster need --cluster-ca and certificates of the same authority."]);
        }
    }
}
