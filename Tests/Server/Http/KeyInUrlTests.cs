using System.Diagnostics;
using Throttle.Server.Http;

namespace Throttle.Tests.Server.Http;

public sealed class KeyInUrlTests
{
    [Theory]
    [InlineData("/v1/buckets/api/secret", "/v1/buckets/api/{key}")]
    [InlineData("/V1/Buckets/api/secret/credit", "/V1/Buckets/api/{key}")]
    [InlineData("/throttle/v1/overrides/api/a/b", "/throttle/v1/overrides/api/{key}")]
    [InlineData("/v1/queues/mail/secret", "/v1/queues/mail/{key}")]
    [InlineData("/v1/failed/mail/secret", "/v1/failed/mail/{key}")]
    [InlineData("/v1/buckets/api/credit", "/v1/buckets/api/credit")]
    [InlineData("/v1/buckets/api", "/v1/buckets/api")]
    [InlineData("/v1/rules/api/effects", "/v1/rules/api/effects")]
    public void Span_OfARequest_HasNoKey(string path, string shown)
    {
        using var span = new Activity("request");
        span.SetTag("url.path", path).SetTag("url.query", "?key=secret");

        KeyInUrl.HideIn(span);

        Assert.Equal([new("url.path", shown)], span.Tags);
    }
}
