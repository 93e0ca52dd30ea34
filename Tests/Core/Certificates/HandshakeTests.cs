using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Throttle.Core.Certificates;

namespace Throttle.Tests.Core.Certificates;

/// <summary>Both sides trust only the root, so each must send its intermediate certificate.</summary>
public sealed class HandshakeTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly DateTimeOffset _now = TimeProvider.System.GetUtcNow();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Certificate_FromPem_AuthenticatesBothSides(bool isRsa, bool asOnWindows)
    {
        using AsymmetricAlgorithm key = isRsa ? RSA.Create(2048) : ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (chain, root) = WriteChain(key);
        var keyFile = _folder.Write("key.pem", key.ExportPkcs8PrivateKeyPem());
        CertificateFiles files = asOnWindows ? new(chain, keyFile, root, storesKey: true) : new(chain, keyFile, root);
        var loaded = files.Current;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var outgoing = new TcpClient();
        await outgoing.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var incoming = await listener.AcceptTcpClientAsync();
        await using var server = new SslStream(incoming.GetStream());
        await using var client = new SslStream(outgoing.GetStream());

        var accepting = server.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = loaded.Context,
            ClientCertificateRequired = true,
            CertificateChainPolicy = loaded.NewPolicy(LoadedCertificate.ClientPurpose),
        });
        var connecting = client.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            ClientCertificateContext = loaded.Context,
            CertificateChainPolicy = loaded.NewPolicy(LoadedCertificate.ServerPurpose),
        });
        await Task.WhenAll(accepting, connecting).WaitAsync(Patience.OfTest);

        Assert.True(server.IsMutuallyAuthenticated);
        Assert.Equal("CN=localhost", client.RemoteCertificate?.Subject);
    }

    /// <summary>The name is unique, because Windows keeps the intermediate certificates of earlier runs.</summary>
    private static CertificateRequest RequestAuthority(ECDsa key)
    {
        var request = new CertificateRequest($"CN=Throttle test {Guid.NewGuid()}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request;
    }

    private (string Chain, string Root) WriteChain(AsymmetricAlgorithm key)
    {
        using var rootKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issuerKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var root = RequestAuthority(rootKey).CreateSelfSigned(_now.AddDays(-1), _now.AddDays(1));
        using var issuer = Sign(RequestAuthority(issuerKey), root, rootKey);
        var request = new CertificateRequest(new("CN=localhost"), new PublicKey(key), HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        using var leaf = Sign(request, issuer, issuerKey);
        var chain = _folder.Write("chain.pem", $"{leaf.ExportCertificatePem()}\n{issuer.ExportCertificatePem()}");
        return (chain, _folder.Write("root.pem", root.ExportCertificatePem()));
    }

    private X509Certificate2 Sign(CertificateRequest request, X509Certificate2 issuer, ECDsa issuerKey) => request.Create(
        issuer.SubjectName, X509SignatureGenerator.CreateForECDsa(issuerKey), _now.AddDays(-1), _now.AddDays(1), [1]);
}
