using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Throttle.Tests.AspNetCore.Samples;

/// <summary>The gateway sample in front of a mock model server. Tokens do not refill, so charges are exact.</summary>
public sealed class GatewayFixture : IAsyncLifetime
{
    private const long Capacity = 1_000_000;

    private WebApplication _model = null!;
    private SampleProcess _gateway = null!;

    /// <summary>Answers the calls that reach the model server.</summary>
    public RequestDelegate Answer { get; set; } = _ => Task.CompletedTask;

    public HttpClient Client => _gateway.Client;

    public async Task InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _model = builder.Build();
        _model.Run(context => Answer(context));
        await _model.StartAsync();
        _gateway = await SampleProcess.StartAsync(
            "LlmGateway", "--Upstream", $"{_model.Urls.Single()}/base/", "--Refill", "1/h", "--UsageWait", "00:10:00");
    }

    public async Task DisposeAsync()
    {
        await _gateway.DisposeAsync();
        await _model.DisposeAsync();
    }

    public async Task<HttpResponseMessage> PostAsync(string user, string api, string body, CancellationToken cancellationToken = default)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/v1/{api}")
        {
            Content = new StringContent(body),
            Headers = { { "X-User", user }, { "X-Api-Key", "key" }, { "Accept-Encoding", "compress" } },
        };
        return await _gateway.Client.SendAsync(request, cancellationToken);
    }

    /// <summary>Reads a user's charges from the refusal of a call that never fits.</summary>
    public async Task<long> ChargedAsync(string user)
    {
        using var refused = await PostAsync(user, "messages", """{"max_tokens":100000000}""");
        return Capacity - long.Parse(refused.Headers.GetValues("RateLimit").Single().Split("\"tokens\";r=")[1].Split(';', ',')[0], CultureInfo.InvariantCulture);
    }
}
