using System.ComponentModel;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Throttle.Core.Text;

namespace Throttle.Core.Certificates;

/// <summary>
/// A certificate with its key, and the authorities whose certificates are accepted from others, in PEM files. The files are read again after
/// they have changed, so a renewed certificate needs no restart. Open connections keep the old one. Safe for concurrent use.
/// </summary>
public sealed class CertificateFiles
{
    private const long CheckIntervalMs = 1_000;

    private static readonly TimeSpan Warning = TimeSpan.FromDays(14);

    private readonly string[] _files;
    private readonly bool _storesKey;
    private readonly Lock _gate = new();
    private long _checkedAt = Environment.TickCount64;
    private DateTime[] _stamps;
    private DateTime[] _faulty = [];
    private LoadedCertificate _current;

    // The content, if it comes from no file.
    private string? _pem;

    /// <summary>Reads the files.</summary>
    /// <param name="certificate">The path of a file with the certificate, and with its chain if it has one.</param>
    /// <param name="key">The path of a file with the private key; null if it is in the same file.</param>
    /// <param name="authorities">The path of a file with the authorities whose certificates are accepted; null to ask nobody for a certificate.</param>
    /// <exception cref="IOException">A file cannot be read, or does not contain what it should.</exception>
    public CertificateFiles(string certificate, string? key = null, string? authorities = null)
        : this(certificate, key, authorities, storesKey: OperatingSystem.IsWindows())
    {
    }

    /// <summary>Lets a test on any system load the key as on Windows.</summary>
    internal CertificateFiles(string certificate, string? key, string? authorities, bool storesKey)
    {
        ArgumentException.ThrowIfNullOrEmpty(certificate);
        _storesKey = storesKey;
        _files = [certificate, key ?? certificate, .. authorities is null ? Array.Empty<string>() : [authorities]];
        (_stamps, _current) = (Stamps(), Read());
    }

    private CertificateFiles(string name, string pem)
    {
        _storesKey = OperatingSystem.IsWindows();
        _files = [name, name, name];
        _stamps = [];
        _pem = pem;
        _current = Read();
    }

    /// <summary>Raised after the files were read again, with the error or null, and a message. Handlers must not throw.</summary>
    public event Action<Exception?, string>? Reported;

    /// <summary>The content of the files, at most a second old. After a faulty change, the previous content.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public LoadedCertificate Current
    {
        get
        {
            if (_pem is null && Environment.TickCount64 - Volatile.Read(ref _checkedAt) >= CheckIntervalMs)
            {
                Check();
            }

            return Volatile.Read(ref _current);
        }
    }

    /// <summary>Returns a sentence about the end of the certificate, from two weeks before it; null while there is more time.</summary>
    /// <param name="now">The current time.</param>
    public string? WarningAt(DateTimeOffset now)
    {
        var end = Current.Context.TargetCertificate.NotAfter.ToUniversalTime();
        return end - now.UtcDateTime > Warning ? null
            : string.Create(CultureInfo.InvariantCulture, $"The certificate '{_files[0]}' is valid until {end:yyyy-MM-dd HH:mm} UTC; renew it.");
    }

    /// <summary>Returns the path of the certificate.</summary>
    public override string ToString() => _files[0];

    /// <summary>Takes a certificate that is its own authority, and its key, from a text.</summary>
    /// <exception cref="IOException">The text does not contain both.</exception>
    internal static CertificateFiles FromText(string name, string pem) => new(name, pem);

    /// <summary>Lets new connections use the certificate of another text; see <see cref="FromText"/>.</summary>
    internal void Replace(string pem)
    {
        lock (_gate)
        {
            if (pem != _pem)
            {
                Volatile.Write(ref _current, FromText(_files[0], pem)._current);
                _pem = pem;
            }
        }
    }

    private void Check()
    {
        lock (_gate)
        {
            Volatile.Write(ref _checkedAt, Environment.TickCount64);
            var stamps = Stamps();
            if (stamps.SequenceEqual(_stamps))
            {
                return;
            }

            try
            {
                Volatile.Write(ref _current, Read());
                (_stamps, _faulty) = (stamps, []);
                Reported?.Invoke(null, $"The certificate '{_files[0]}' was read again.");
            }
            catch (IOException e)
            {
                // A renewal replaces one file after the other. The next connection tries again, but the same fault is reported only once.
                if (!stamps.SequenceEqual(_faulty))
                {
                    _faulty = stamps;
                    Reported?.Invoke(e, $"{e.Message} The previous certificate stays in use.");
                }
            }
        }
    }

    private DateTime[] Stamps() => Array.ConvertAll(_files, StampOf);

    /// <summary>Asks the open file. A path gives the time of a symbolic link, which stays the same when Kubernetes renews a Secret.</summary>
    private static DateTime StampOf(string path)
    {
        try
        {
            if (new FileInfo(path).LinkTarget is null)
            {
                return File.GetLastWriteTimeUtc(path);
            }

            using var target = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            return File.GetLastWriteTimeUtc(target);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return default;
        }
    }

    /// <summary>Tools write names in any encoding between the blocks of a PEM file, where they have no effect.</summary>
    private string ReadPem(string path) => _pem ?? SavedText.DecodeLoosely(File.ReadAllBytes(path));

    private X509Certificate2 LoadWithKey(string certificatePem, string keyPem)
    {
        if (!_storesKey)
        {
            return X509Certificate2.CreateFromPem(certificatePem, keyPem);
        }

        // TLS on Windows refuses a key that is only in this process's memory. An import of PKCS#12 stores the key.
        using var inMemory = X509Certificate2.CreateFromPem(certificatePem, keyPem);
        var pkcs12 = inMemory.Export(X509ContentType.Pkcs12);
        try
        {
            // EphemeralKeySet would not store the key, and PersistKeySet would leave a file behind at each renewal.
            return X509CertificateLoader.LoadPkcs12(pkcs12, password: null, X509KeyStorageFlags.DefaultKeySet);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(pkcs12);
        }
    }

    private LoadedCertificate Read()
    {
        try
        {
            var chain = new X509Certificate2Collection();
            var certificate = ReadPem(_files[0]);
            chain.ImportFromPem(certificate);
            X509Certificate2Collection? authorities = null;
            if (_files.Length > 2)
            {
                authorities = [];
                authorities.ImportFromPem(ReadPem(_files[2]));
            }

            return authorities is { Count: 0 }
                ? throw new IOException($"'{_files[2]}' contains no certificate in the PEM format.")
                : new(LoadWithKey(certificate, ReadPem(_files[1])), chain, authorities);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or UnauthorizedAccessException)
        {
            throw new IOException($"The certificate '{_files[0]}' with the key in '{_files[1]}' cannot be used: {e.Message}", e);
        }
    }
}
