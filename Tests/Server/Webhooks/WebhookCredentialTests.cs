using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Core.Queues;
using Throttle.Server.Webhooks;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Webhooks;

public sealed class WebhookCredentialTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("https://a.example/hook?a=b", true)]
    [InlineData("HTTPS://A.example:443", true)]
    [InlineData("http://a.example:443", false)]
    [InlineData("https://a.example:444", false)]
    [InlineData("https://b.a.example", false)]
    [InlineData("https://a.example.b.example", false)]
    [InlineData("https://a.example@b.example", false)]
    public void Credential_GoesOnlyToItsOrigin(string url, bool isSent)
    {
        var credentials = WebhookCredentials.Parse("# Mail\r\n\r\n https://a.example/\tX-Key : a:b#c \rhttps://a.example  X-Account:42");
        using var request = new HttpRequestMessage();

        Assert.Equal(isSent, credentials.TryAddTo(WebhookTargets.OriginOf(new(url)), request.Headers));
        Assert.Equal(isSent ? "X-Key: a:b#c|X-Account: 42|" : "", request.Headers.ToString().ReplaceLineEndings("|"));
    }

    [Theory]
    [InlineData("s3cret")]
    [InlineData("Authorization: Bearer s3cret")]
    [InlineData("s3cret X-Key: 1")]
    [InlineData("https://a.example Bearer s3cret")]
    [InlineData("https://a.example Basic s3cret:s3cret")]
    [InlineData("https://a.example/s3cret X-Key: 1")]
    [InlineData("https://s3cret@a.example X-Key: 1")]
    [InlineData("https://*.example X-Key: s3cret")]
    [InlineData("https://a.example s3cret:")]
    [InlineData("https://a.example Authorization: Bearer ")]
    [InlineData("https://a.example host: s3cret")]
    [InlineData("https://a.example Content-Type: s3cret")]
    [InlineData("https://a.example Throttle-Key: s3cret")]
    [InlineData("https://a.example X-Key: s3cret\u200B")]
    [InlineData("https://a.example X-Key: \"s3cret\"")]
    [InlineData("https://a.example X-Key: s3cret # old")]
    [InlineData("https://first.example:443 x-key: s3cret")]
    public void File_WithAFault_NamesOnlyTheLine(string line)
    {
        var options = new WebhookOptions { CredentialsFile = _folder.Write("credentials", $"https://first.example X-Key: s3cret\n{line}") };

        var error = Assert.Throws<ArgumentException>(() => new WebhookProcessor(TimeProvider.System, options));

        Assert.Contains("line 2: ", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void File_WithoutCredentials_NeedsAComment()
    {
        Assert.Throws<FormatException>(() => WebhookCredentials.Parse("\n"));
        Assert.NotNull(WebhookCredentials.Parse("# None\n"));
    }

    [Theory]
    [InlineData("X-Key: s3cret")]
    [InlineData("HTTP/1.1 200 OK\r\nyou sent s3cret")]
    [InlineData("HTTP/1.1 200 OK\r\nyou sent s3cret: 1")]
    [InlineData("HTTP/1.1 500 s3cret")]
    public async Task Answer_ThatRepeatsTheCredential_IsNotQuoted(string answer)
    {
        using var receiver = new RawReceiver();
        var path = _folder.Write("credentials", $"{receiver.Url} X-Key: s3cret");
        using var webhooks = new WebhookProcessor(TimeProvider.System, new() { CredentialsFile = path });

        var delivery = WebhookTests.DeliverAsync(webhooks, receiver.Url);
        await receiver.AcceptAsync();
        await receiver.AnswerAsync(answer);

        var result = await delivery;
        Assert.Equal(WorkResultKind.Retry, result.Kind);
        Assert.DoesNotContain("s3cret", $"{result.Reason} {result.Exception}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task File_Changed_IsInForceOnAServerAndInAnApplication()
    {
        await using var hook = await Hook.StartAsync();
        hook.Answer = context => context.Request.Headers.Authorization == "Bearer new" ? 200 : 401;
        var origin = WebhookTargets.OriginOf(new(hook.Url));
        var path = _folder.Write("credentials", $"{origin} Authorization: Bearer old");
        await using var node = await TestNode.StartAsync(TestNode.PerClient, server => server.Webhooks.CredentialsFile = path);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddThrottleWebhooks(options => options.CredentialsFile = path);
        builder.Services.AddThrottleWebhooks(options => options.Allow = ["127.0.0.1"]);
        using var host = builder.Build();
        await host.StartAsync();

        _folder.Write("credentials", $"# Rotated\n{origin} Authorization: Bearer new\n");

        foreach (var services in new[] { node.Node.Services, host.Services })
        {
            var webhooks = services.GetRequiredService<WebhookProcessor>();
            await Eventually.IsTrueAsync(async () => await WebhookTests.DeliverAsync(webhooks, hook.Url) == WorkResult.Done, "a delivery");
        }

        await host.StopAsync();
    }
}
