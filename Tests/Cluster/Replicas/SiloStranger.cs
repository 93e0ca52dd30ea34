using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Throttle.Core.Certificates;

namespace Throttle.Tests.Cluster.Replicas;

/// <summary>A caller of a silo port that accepts any certificate, so that only the silo can refuse the connection.</summary>
internal static class SiloStranger
{
    /// <summary>Returns how many bytes the silo sends first. It introduces itself to a caller that it admits.</summary>
    public static async Task<int> CountAnswerBytesAsync(IPEndPoint silo, CertificateFiles? certificate)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(silo);
        await using var tls = new SslStream(client.GetStream());
        try
        {
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                ClientCertificateContext = certificate?.Current.Context,
                RemoteCertificateValidationCallback = (_, offered, _, _) => offered is not null,
            });
            return await tls.ReadAsync(new byte[16]).AsTask().WaitAsync(Patience.OfTest);
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return 0;
        }
    }
}
