using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using StackExchange.Redis;
using Throttle.Core.Certificates;
using Throttle.Persistence.Redis;

namespace Throttle.Replicas;

/// <summary>The keys in Redis through which replicas admit and warn each other. A failure is an <see cref="IOException"/>.</summary>
/// <remarks>
/// All replicas use the certificate that Redis has, and write their own back if it has none. So they agree again soon after a loss.
/// </remarks>
internal sealed class ReplicaKeys(ReplicaIds ids)
{
    private static readonly TimeSpan ComplaintLifetime = TimeSpan.FromSeconds(30);

    // The certificate is as secret as the store, and must outlast any clock's error.
    private static readonly DateTimeOffset ValidFrom = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset ValidUntil = new(2200, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly string _certificateKey = $"{ids.Service}/replicas/certificate";
    private readonly string _complaintKey = $"{ids.Service}/replicas/unreachable/{ids.Cluster}";
    private CertificateFiles? _certificate;
    private string? _pem;

    /// <summary>Returns the certificate of the silo port, which is always the same object. Calls must not overlap.</summary>
    public async Task<CertificateFiles> AgreeOnCertificateAsync(RedisLink redis)
    {
        var stored = await ReadAsync(redis, _certificateKey).ConfigureAwait(false);
        if (stored is null)
        {
            var own = _pem ?? CreatePem();
            await redis.RunAsync(database => database.StringSetAsync(_certificateKey, own, expiry: null, When.NotExists)).ConfigureAwait(false);
            stored = await ReadAsync(redis, _certificateKey).ConfigureAwait(false) ?? own;
        }

        _certificate ??= CertificateFiles.FromText(_certificateKey, stored);
        _certificate.Replace(stored);
        _pem = stored;
        return _certificate;
    }

    /// <summary>Tells the members, for some time, that a replica cannot reach them.</summary>
    public Task ComplainAsync(RedisLink redis, string address) =>
        redis.RunAsync(database => database.StringSetAsync(_complaintKey, address, ComplaintLifetime, When.Always));

    /// <summary>Returns the address of a replica that cannot reach the members; null if there is none.</summary>
    public Task<string?> FindComplaintAsync(RedisLink redis) => ReadAsync(redis, _complaintKey);

    private static async Task<string?> ReadAsync(RedisLink redis, string key) =>
        await redis.RunAsync(database => database.StringGetAsync(key, CommandFlags.DemandMaster)).ConfigureAwait(false);

    private static string CreatePem()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        // Certificates of one name would be taken for each other's issuers.
        var request = new CertificateRequest($"CN=Throttle replicas {Guid.NewGuid():N}", key, HashAlgorithmName.SHA256);
        OidCollection purposes = [new(LoadedCertificate.ServerPurpose), new(LoadedCertificate.ClientPurpose)];
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(purposes, critical: false));
        using var certificate = request.CreateSelfSigned(ValidFrom, ValidUntil);
        return $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }
}
