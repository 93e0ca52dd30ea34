using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Server.Webhooks;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Applications;

/// <summary>Webhooks in a host that is no web application.</summary>
public sealed class WebhookHostTests
{
    private static readonly Work Letter = new("1", "hello"u8.ToArray());

    [Fact]
    public async Task Work_BesideAnOwnProcessor_IsPostedAndSigned()
    {
        using var folder = new TempFolder();
        await using var hook = await Hook.StartAsync();
        var own = new OwnProcessor();
        var secretPath = folder.Write("secret", SecretOf(24));
        var builder = CreateBuilder(hook.Url);
        builder.Services.AddSingleton<IWorkProcessor>(own);

        // snippet: add webhooks
        builder.Services.AddThrottleWebhooks(options =>
        {
            options.Allow = ["hooks.corp", "127.0.0.1"];
            options.SecretFile = secretPath;
        });

        // end snippet
        using var host = builder.Build();
        await host.StartAsync();
        var queues = host.Services.GetRequiredService<IWorkQueues>();

        await queues.EnqueueAsync("mail", "a", Letter);
        await queues.EnqueueAsync("own", "a", Letter);

        await own.Called.Task.WaitAsync(Patience.OfTest);
        await Eventually.IsTrueAsync(() => hook.Calls.Count > 0, "a delivery");
        Assert.Equal("hello"u8.ToArray(), hook.Calls[0].Body);
        Assert.StartsWith("v1,", hook.Calls[0].Headers["webhook-signature"], StringComparison.Ordinal);
        await host.StopAsync();
    }

    [Fact]
    public async Task InternalAddress_ByDefault_IsRefusedWithTheNameOfTheOption()
    {
        await using var hook = await Hook.StartAsync();
        var builder = CreateBuilder(hook.Url);
        builder.Services.AddThrottleWebhooks().AddThrottleWebhooks();
        using var host = builder.Build();
        var processor = Assert.Single(host.Services.GetServices<IWorkProcessor>());

        var result = await processor.ProcessAsync(new(MailTo(hook.Url), "a", Letter, 1, TestNode.Start), CancellationToken.None);

        Assert.Contains("WebhookOptions.Allow can allow it", result.Reason, StringComparison.Ordinal);
        Assert.Empty(hook.Calls);
    }

    [Fact]
    public async Task Options_WithFaults_StopTheStartAndAreAllNamed()
    {
        using var folder = new TempFolder();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddThrottleWebhooks(options =>
        {
            options.MaxDeliveries = 0;
            options.Allow = ["not a host"];
            options.SecretFile = folder.PathOf("missing");
        });
        using var host = builder.Build();

        var error = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Equal(
            ["WebhookOptions.MaxDeliveries", "WebhookOptions.Allow", "WebhookOptions.SecretFile"],
            error.Failures.Select(fault => fault.Split(' ', ':')[0]));
    }

    [Fact]
    public async Task SecretFile_Changed_IsInForce()
    {
        using var folder = new TempFolder();
        var path = folder.Write("secret", SecretOf(24));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddThrottleWebhooks(options => options.SecretFile = path);
        using var host = builder.Build();
        await host.StartAsync();
        var used = host.Services.GetRequiredService<IOptionsMonitor<WebhookOptions>>().CurrentValue;

        folder.Write("secret", SecretOf(32));

        var expected = WebhookSecret.Parse(SecretOf(32)).Sign("id", 0, []);
        await Eventually.IsTrueAsync(() => used.Secret!.Sign("id", 0, []) == expected, "the new secret");
        await host.StopAsync();
    }

    [Fact]
    public async Task Metrics_AfterTheStart_BelongToTheThrottle()
    {
        var builder = CreateBuilder(url: null);
        builder.Services.AddThrottleWebhooks();
        using var host = builder.Build();
        await host.StartAsync();
        var throttle = host.Services.GetRequiredService<IThrottle>();
        var names = new List<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == throttle)
            {
                names.Add(instrument.Name);
            }
        };

        listener.Start();

        Assert.Contains("throttle.webhook.active", names);
        Assert.Contains("throttle.webhook.waiting", names);
        await host.StopAsync();
    }

    [Fact]
    public async Task Metrics_OfAHostWithoutAThrottle_StayOutOfAServerInTheSameProcess()
    {
        await using var node = await TestNode.StartAsync();
        var webhooks = node.Node.Services.GetRequiredService<WebhookProcessor>();
        using var place = await webhooks.EnterAsync(MailTo("http://127.0.0.1/hook"), CancellationToken.None);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddThrottleWebhooks();
        using var host = builder.Build();
        await host.StartAsync();

        var metrics = await node.Client.GetStringAsync("/metrics");

        Assert.Contains("throttle_webhook_active{} 1", metrics.Split('\n'));
        await host.StopAsync();
    }

    private static string SecretOf(int bytes) => $"whsec_{Convert.ToBase64String([.. Enumerable.Repeat((byte)1, bytes)])}";

    private static Rule MailTo(string? url) => LimitBy.Queue("mail", 10, "1/s", "to") with { Deliver = new() { Url = url } };

    private static HostApplicationBuilder CreateBuilder(string? url)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddThrottle(MailTo(url), LimitBy.Queue("own", 10, "1/s", "to"));
        return builder;
    }

    private sealed class OwnProcessor : IWorkProcessor
    {
        public TaskCompletionSource Called { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool CanProcess(Rule rule) => rule.Id == "own";

        public ValueTask<WorkResult> ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken)
        {
            Called.TrySetResult();
            return new(WorkResult.Done);
        }
    }
}
