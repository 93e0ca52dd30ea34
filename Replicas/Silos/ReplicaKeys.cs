using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using StackExchange.Redis;
using Throttle.Core.Certificates;
using Throttle.Persistence.Redis;

namespace Throttle.Replicas;

/// <summary>The keys in Redis through which replicas admit and warn each other. A failure is an <see cref="IOException"/>.</summary>
/// <remarks>
/// All replicas use the certificate that Redis has, and write their own back if it has none. So they agree again soon after a loss.
/// The keys are fields of one hash, so the user of Redis needs no rights beyond those for the records.
/// </remarks>
internal sealed class ReplicaKeys(ReplicaIds ids)
{
    private const string CertificateField = "certificate";
    private const string AddScript = """
        return redis.call('HGET', KEYS[1], ARGV[1]) or (redis.call('HSET', KEYS[1], ARGV[1], ARGV[2]) and ARGV[2])
        """;

    private static readonly TimeSpan ComplaintLifetime = TimeSpan.FromSeconds(30);

    // The certificate is as secret as the store, and must outlast any clock's error.
    private static readonly DateTimeOffset ValidFrom = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset ValidUntil = new(2200, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly string _key = $"{ids.Service}/replicas";
    private readonly string _complaintField = $"unreachable/{ids.Cluster}";
    private string? _complaint;
    private bool _hasReadComplaint;
    private long? _complainedAt;
    private CertificateFiles? _certificate;
    private string? _pem;

    /// <summary>Returns the certificate of the silo port, which is always the same object. Calls must not overlap.</summary>
    public async Task<CertificateFiles> AgreeOnCertificateAsync(RedisLink redis)
    {
        var stored = await ReadAsync(redis, CertificateField).ConfigureAwait(false);
        stored ??= (string)(await redis.EvaluateAsync(AddScript, _key, CertificateField, _pem ?? CreatePem()).ConfigureAwait(false))!;
        _certificate ??= CertificateFiles.FromText($"{CertificateField} in {_key}", stored);
        _certificate.Replace(stored);
        _pem = stored;
        return _certificate;
    }

    /// <summary>Tells the members that a replica cannot reach them. Repeat it while that lasts.</summary>
    public Task ComplainAsync(RedisLink redis, string address) =>
        redis.RunAsync(database => database.HashSetAsync(_key, _complaintField, $"{address} {Guid.NewGuid():N}"));

    /// <summary>Returns the address of a replica that has lately complained; null if there is none. Calls must not overlap.</summary>
    public async Task<string?> FindComplaintAsync(RedisLink redis)
    {
        var complaint = await ReadAsync(redis, _complaintField).ConfigureAwait(false);

        // The first one that this replica reads may be old.
        if (_hasReadComplaint && complaint != _complaint)
        {
            _complainedAt = TimeProvider.System.GetTimestamp();
        }

        _hasReadComplaint = true;
        _complaint = complaint;
        var isRecent = _complainedAt is { } at && TimeProvider.System.GetElapsedTime(at) < ComplaintLifetime;
        return isRecent ? complaint?.Split(' ')[0] : null;
    }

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

    private async Task<string?> ReadAsync(RedisLink redis, string field) =>
        await redis.RunAsync(database => database.HashGetAsync(_key, field, CommandFlags.DemandMaster)).ConfigureAwait(false);
}
