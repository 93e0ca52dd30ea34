using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Net.Http.Headers;

namespace Throttle.Server.Http;

/// <summary>The headers that the server accepts. Kestrel's defaults are too strict for those that a proxy passes on.</summary>
internal static class HeaderLimits
{
    /// <summary>Four times the default of nginx. Go's 1 MiB would let a few slow clients fill a small heap.</summary>
    public const int MaxBytes = 128 * 1024;

    /// <summary>A thousand of a client, and those that proxies add.</summary>
    public const int MaxCount = 1100;

    public static void ApplyTo(KestrelServerOptions kestrel)
    {
        kestrel.Limits.MaxRequestHeadersTotalSize = MaxBytes;
        kestrel.Limits.MaxRequestHeaderCount = MaxCount;

        // The length frames the request, so it stays with Kestrel's own parser.
        kestrel.RequestHeaderEncodingSelector = name => name == HeaderNames.ContentLength ? null : EscapedUtf8.Encoding;
    }
}
