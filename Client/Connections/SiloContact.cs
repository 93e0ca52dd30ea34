using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Throttle.Core.Certificates;
using Throttle.Core.Time;

namespace Throttle.Client.Connections;

/// <summary>
/// Finds out whether a silo accepts connections from here. Orleans itself only repeats its attempts for minutes, and does not tell why they fail.
/// </summary>
public static class SiloContact
{
    private static readonly TimeSpan Patience = Timeouts.OfStep(TimeSpan.FromSeconds(5));
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(1);

    /// <summary>Connects to a silo, and closes the connection again.</summary>
    /// <param name="silo">The address for other silos, or for clients.</param>
    /// <param name="certificate">The own certificate; null for connections without encryption.</param>
    /// <param name="cancellationToken">Cancels the attempt.</param>
    /// <returns>Whether the silo answers.</returns>
    /// <exception cref="AuthenticationException">The two refuse each other. The message says why.</exception>
    public static Task<bool> TryAsync(IPEndPoint silo, CertificateFiles? certificate, CancellationToken cancellationToken) =>
        TryAsync(silo, certificate, TimeProvider.System, cancellationToken);

    internal static async Task<bool> TryAsync(
        IPEndPoint silo, CertificateFiles? certificate, TimeProvider time, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(silo);
        using var patience = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        using var socket = new Socket(silo.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(silo, either.Token).ConfigureAwait(false);
            if (certificate is not null || !await SpeaksFirstAsync(socket, either.Token).ConfigureAwait(false))
            {
                using var stream = new NetworkStream(socket);
                await EncryptAsync(stream, silo, certificate?.Current, either.Token).ConfigureAwait(false);
            }

            return true;
        }
        catch (Exception e) when (e is SocketException or IOException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return false;
        }
    }

    /// <summary>Whether the silo sends something at once. Without encryption it introduces itself to other silos.</summary>
    private static async Task<bool> SpeaksFirstAsync(Socket socket, CancellationToken cancellationToken)
    {
        using var silence = new CancellationTokenSource(Silence, TimeProvider.System);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(silence.Token, cancellationToken);
        try
        {
            return await socket.ReceiveAsync(new byte[1], SocketFlags.Peek, either.Token).ConfigureAwait(false) > 0;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    private static async Task EncryptAsync(Stream stream, IPEndPoint silo, LoadedCertificate? own, CancellationToken cancellationToken)
    {
        // The reason for a failure, once the silo has shown a certificate.
        string? reason = null;
        var options = new SslClientAuthenticationOptions
        {
            RemoteCertificateValidationCallback = (_, _, chain, errors) =>
            {
                var fault = FaultOf(silo, own, chain, errors);
                reason = fault ?? $"The silo at {silo} refuses this certificate";
                return fault is null;
            },
        };
        ClusterEncryption.Configure(options, own);
        using var tls = new SslStream(stream);
        try
        {
            await tls.AuthenticateAsClientAsync(options, cancellationToken).ConfigureAwait(false);

            // With TLS 1.3 the silo checks the certificate only now. If it accepts it, it introduces itself, or waits for the client to do so.
            await tls.ReadExactlyAsync(new byte[1], cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (reason is not null)
        {
            // The silo accepts the certificate, and waits.
        }
        catch (Exception e) when (reason is not null)
        {
            throw new AuthenticationException(reason, e);
        }
        catch (AuthenticationException e) when (own is not null)
        {
            throw new AuthenticationException($"The silo at {silo} does not encrypt its connections, but this process does", e);
        }
        catch (AuthenticationException)
        {
            // Neither side encrypts.
        }
    }

    private static string? FaultOf(IPEndPoint silo, LoadedCertificate? own, X509Chain? chain, SslPolicyErrors errors) =>
        own is null ? $"The silo at {silo} accepts only encrypted connections, with a certificate of its cluster"
        : ClusterEncryption.FaultOf(chain, errors) is { } reason ? $"The certificate of the silo at {silo} {reason}"
        : null;
}
