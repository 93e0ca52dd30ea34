using System.Net;

namespace Throttle.Tests.Server.Remote;

/// <summary>An API that accepts every call.</summary>
internal sealed class OkApi : HttpMessageHandler
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK));
}
