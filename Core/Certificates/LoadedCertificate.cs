using System.ComponentModel;
using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Throttle.Core.Certificates;

/// <summary>A certificate with its key, and the authorities whose certificates are accepted from others.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LoadedCertificate
{
    /// <summary>The purpose of the certificate of a server (RFC 5280).</summary>
    public const string ServerPurpose = "1.3.6.1.5.5.7.3.1";

    /// <summary>The purpose of the certificate of a client (RFC 5280).</summary>
    public const string ClientPurpose = "1.3.6.1.5.5.7.3.2";

    private readonly X509Certificate2Collection? _authorities;

    internal LoadedCertificate(X509Certificate2 certificate, X509Certificate2Collection chain, X509Certificate2Collection? authorities) =>
        (Context, _authorities) = (SslStreamCertificateContext.Create(certificate, chain, offline: true), authorities);

    /// <summary>The certificate with its key and its chain.</summary>
    public SslStreamCertificateContext Context { get; }

    /// <summary>Whether others must have a certificate.</summary>
    public bool HasAuthorities => _authorities is not null;

    /// <summary>
    /// Returns a policy that accepts only certificates of the authorities, for one connection. A chain must be complete. Otherwise anybody could make
    /// this process fetch the missing part from an address in the certificate.
    /// </summary>
    /// <param name="purposes">The purposes that a certificate must have, if it names any.</param>
    public X509ChainPolicy NewPolicy(params ReadOnlySpan<string> purposes)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(_authorities ?? []);
        foreach (var purpose in purposes)
        {
            policy.ApplicationPolicy.Add(new Oid(purpose));
        }

        return policy;
    }

    /// <summary>Returns the reason why others would refuse this certificate, if they have the same authorities; null if they accept it.</summary>
    /// <param name="purposes">The purposes that the certificate must have, if it names any.</param>
    public string? Fault(params ReadOnlySpan<string> purposes)
    {
        using var chain = new X509Chain { ChainPolicy = NewPolicy(purposes) };
        chain.ChainPolicy.ExtraStore.AddRange(Context.IntermediateCertificates.ToArray());
        return chain.Build(Context.TargetCertificate) ? null : FaultOf(chain);
    }

    /// <summary>Returns the reason why a chain is not trusted, in words that follow "the certificate".</summary>
    public static string FaultOf(X509Chain chain)
    {
        ArgumentNullException.ThrowIfNull(chain);
        if (chain.ChainElements.FirstOrDefault(element => Has(element.ChainElementStatus, X509ChainStatusFlags.NotTimeValid)) is { Certificate: var outdated })
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"is valid only from {outdated.NotBefore.ToUniversalTime():yyyy-MM-dd HH:mm} to {outdated.NotAfter.ToUniversalTime():yyyy-MM-dd HH:mm} UTC");
        }

        return Has(chain.ChainStatus, X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.NotSignatureValid) ? "is from an unknown authority"
            : Has(chain.ChainStatus, X509ChainStatusFlags.NotValidForUsage) ? "is for another purpose, for example only for clients or only for servers"
            : $"cannot be used: {chain.ChainStatus.FirstOrDefault().StatusInformation?.Trim()}";
    }

    private static bool Has(X509ChainStatus[] statuses, X509ChainStatusFlags flags) => Array.Exists(statuses, status => (status.Status & flags) != 0);
}
