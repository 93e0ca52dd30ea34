using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Throttle.Testing;

/// <summary>Creates self-signed certificates.</summary>
public static class TestCertificate
{
    /// <summary>Returns a certificate and its key as the text of one PEM file.</summary>
    public static string Pem(int days)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddDays(-1), now.AddDays(days));
        return $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }
}
