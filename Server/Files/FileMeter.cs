using System.Diagnostics.Metrics;
using Throttle.Core.Certificates;

namespace Throttle.Server.Files;

/// <summary>The metrics of the files that a server depends on.</summary>
internal static class FileMeter
{
    public const string Name = "Throttle.Files";

    public static void Create(IMeterFactory meters, Func<bool> isRuleFileStale, IEnumerable<CertificateFiles?> certificates)
    {
        var meter = meters.Create(Name);
        CertificateFiles[] files = [.. certificates.OfType<CertificateFiles>().DistinctBy(file => file.ToString(), StringComparer.Ordinal)];
        meter.CreateObservableGauge("throttle.rules.file.stale", () => isRuleFileStale() ? 1 : 0, description: "1 while this server's rule file is not in force, otherwise 0.");
        meter.CreateObservableGauge("throttle.certificate.remaining", () => files.Select(TimeLeftOf), "s", "The time until a certificate in use expires.");
    }

    private static Measurement<long> TimeLeftOf(CertificateFiles file) => new(
        (long)(file.Current.Context.TargetCertificate.NotAfter.ToUniversalTime() - TimeProvider.System.GetUtcNow().UtcDateTime).TotalSeconds,
        new KeyValuePair<string, object?>("file", file.ToString()));
}
