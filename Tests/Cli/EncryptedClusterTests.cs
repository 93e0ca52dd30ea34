using System.Net;
using System.Security.Authentication;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Client.Connections;
using Throttle.Core;
using Throttle.Core.Certificates;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains;
using Throttle.Server;
using Throttle.Server.Grpc;
using Throttle.Server.Hosting;
using Throttle.Server.Redis;
using Throttle.Silo;

namespace Throttle.Tests.Cli;

/// <summary>Clusters whose connections are encrypted, with the certificates of <c>throttle certificates</c>.</summary>
[Trait("Category", "Exhaustive")]
public sealed partial class EncryptedClusterTests : IAsyncLifetime
{
    private const string Key = "a-customer-whom-nobody-may-know";
    private const string Rule = "a-rule-that-nobody-may-know";
    private readonly TempFolder _folder = new();
    private readonly List<ThrottleServer> _silos = [];
    private RedisServer? _redis;

    public async Task InitializeAsync()
    {
        _folder.Write("rules.yaml", $$"""
            version: 1
            rules:
              - { id: {{Rule}}, key: [user], limit: { algorithm: token-bucket, capacity: 20, refill: 1/d } }
            """);
        await MakeAsync("own", TimeProvider.System.GetUtcNow());
        await MakeAsync("foreign", TimeProvider.System.GetUtcNow());
        await MakeAsync("expired", TimeProvider.System.GetUtcNow().AddDays(-500));

        // This one knows the authority of the others, but they do not know its own.
        await MakeAsync("newer", TimeProvider.System.GetUtcNow());
        await File.AppendAllTextAsync(_folder.PathOf("newer/ca.pem"), await File.ReadAllTextAsync(_folder.PathOf("own/ca.pem")));
    }

    public async Task DisposeAsync()
    {
        // The first one keeps the list of members.
        foreach (var silo in _silos.AsEnumerable().Reverse())
        {
            await silo.StopAsync();
            await silo.DisposeAsync();
        }

        await (_redis?.DisposeAsync() ?? default);
        _folder.Dispose();
    }

    [Fact]
    public async Task Cluster_WithCertificates_SharesItsBuckets()
    {
        var first = await StartAsync("own/a");
        var second = await StartAsync("own/b", first);
        var third = await StartAsync("own/c", first);
        var answers = new List<bool>();
        for (var i = 0; i < 24; i++)
        {
            answers.Add(await AskAsync(((ThrottleServer[])[first, second, third])[i % 3].Throttle));
        }

        // The rule allows 20 requests, whichever silo is asked.
        Assert.Equal(Enumerable.Repeat(true, 20).Concat(Enumerable.Repeat(false, 4)), answers);
    }

    [Theory]
    [InlineData("no certificate", null)]
    [InlineData("foreign authority", "foreign/b")]
    [InlineData("authority that only one side knows", "newer/b")]
    [InlineData("expired", "expired/b")]
    [InlineData("a client's certificate", "own/client")]
    public async Task Silo_WithoutTheRightCertificate_CannotJoinAndSaysWhy(string message, string? certificate)
    {
        var first = await StartAsync("own/a");
        var fault = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync(certificate, first));
        ApprovedMessages.Expect(message, Dates().Replace(Shown(fault.Message, first), "DATE"));
    }

    [Fact]
    public async Task Silo_WithACertificate_CannotJoinAClusterWithout()
    {
        var first = await StartAsync(null);
        var fault = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync("own/b", first));
        ApprovedMessages.Expect("not encrypted", Shown(fault.Message, first));
    }

    [RedisFact]
    public async Task Silo_OfAClusterInRedis_NeedsTheRightCertificate()
    {
        var redis = _redis = await RedisServer.StartAsync();
        await StartAsync("own/a", redis: redis);
        var second = await StartAsync("own/b", redis: redis);
        Assert.True(await AskAsync(second.Throttle));
        var fault = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync(null, redis: redis));
        Assert.Contains("accepts only encrypted connections", fault.Message, StringComparison.Ordinal);
        fault = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync("foreign/c", redis: redis));
        Assert.Contains("is from an unknown authority", fault.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("client without certificate", null)]
    [InlineData("client of a foreign authority", "foreign/client")]
    [InlineData("client whose authority the silo does not know", "newer/client")]
    public async Task Client_WithoutTheRightCertificate_CannotConnectAndSaysWhy(string message, string? certificate)
    {
        var silo = await StartAsync("own/a");
        using var client = NewClient(GatewayOf(silo), certificate);
        var fault = await Assert.ThrowsAsync<AuthenticationException>(() => client.StartAsync());
        ApprovedMessages.Expect(message, Shown(fault.Message, silo));
    }

    [Fact]
    public async Task Client_AtThePortForSilos_IsRefused()
    {
        var silo = await StartAsync("own/a");
        await ConnectAsync(silo, "own/client");
        Assert.True(await SiloContact.TryAsync(SiloPortOf(silo), FilesOf("own/b"), default));
        await Assert.ThrowsAsync<AuthenticationException>(() => SiloContact.TryAsync(SiloPortOf(silo), FilesOf("own/client"), default));
    }

    [Fact]
    public async Task Contact_WithAGatewayThatWaitsForTheClient_CountsAsAnswered()
    {
        var silo = await StartAsync("own/a");
        var clock = new SkippingClock();

        // A skip before the handshake counts as no answer.
        await Eventually.IsTrueAsync(
            () => clock.SkipUntilAsync(SiloContact.TryAsync(GatewayOf(silo), FilesOf("own/client"), clock, default)),
            "the gateway accepts the certificate");
    }

    [Fact]
    public void Client_WithAnExpiredCertificate_CannotBeBuilt()
    {
        var fault = Assert.Throws<IOException>(() => NewClient(new(IPAddress.Loopback, 1), "expired/client"));
        Assert.Contains("is valid only from", fault.Message, StringComparison.Ordinal);
    }

    /// <summary>Records the network traffic between two silos, with and without encryption.</summary>
    [Theory]
    [InlineData(null, null, true)]
    [InlineData("own/a", "own/b", false)]
    public async Task Network_BetweenTwoSilos_ShowsKeysOnlyWithoutCertificates(string? first, string? second, bool isReadable)
    {
        await using var toFirst = new RecordingRelay(FreePorts.Take());
        await using var toSecond = new RecordingRelay(FreePorts.Take());
        using var one = NewSilo(toFirst, toFirst.Port, first);
        await one.StartAsync();
        using var two = NewSilo(toSecond, toFirst.Port, second);
        await two.StartAsync();
        foreach (var silo in (IHost[])[one, two])
        {
            for (var i = 0; i < 20; i++)
            {
                Assert.True(await AskAsync(silo.Services.GetRequiredService<IThrottle>(), $"{Key}-{i}"));
            }
        }

        await two.StopAsync();
        await one.StopAsync();
        Assert.NotEqual(0, toFirst.Length);
        Assert.Equal((isReadable, isReadable), (toFirst.Contains(Key) || toSecond.Contains(Key), toFirst.Contains(Rule) || toSecond.Contains(Rule)));
    }

    [Fact]
    public async Task Certificate_Renewed_IsUsedByTheNextConnection()
    {
        Use("own/a");
        var silo = await StartAsync("current");
        Use("foreign/a");
        File.Copy(_folder.PathOf("foreign/ca.pem"), _folder.PathOf("ca.pem"), overwrite: true);
        await Eventually.IsTrueAsync(
            async () =>
            {
                try
                {
                    return await SiloContact.TryAsync(SiloPortOf(silo), FilesOf("foreign/b"), default);
                }
                catch (AuthenticationException)
                {
                    return false;
                }
            },
            "the silo has the new certificate");
        await ConnectAsync(silo, "foreign/client");
        await Assert.ThrowsAsync<AuthenticationException>(() => SiloContact.TryAsync(GatewayOf(silo), FilesOf("own/client"), default));
    }

    private static async Task<bool> AskAsync(IThrottle throttle, string key = Key) =>
        (await throttle.AcquireAsync(new ThrottleRequest([("user", key)]))).IsAllowed;

    private static IPEndPoint GatewayOf(ThrottleServer silo) =>
        new(IPAddress.Loopback, silo.Services.GetRequiredService<IOptions<EndpointOptions>>().Value.GatewayPort);

    private static IPEndPoint SiloPortOf(ThrottleServer silo) =>
        new(IPAddress.Loopback, silo.Services.GetRequiredService<IOptions<EndpointOptions>>().Value.SiloPort);

    private async Task ConnectAsync(ThrottleServer silo, string certificate)
    {
        using var client = NewClient(GatewayOf(silo), certificate);
        await client.StartAsync();
        await client.StopAsync();
    }

    private string Shown(string message, ThrottleServer silo)
    {
        var ports = silo.Services.GetRequiredService<IOptions<EndpointOptions>>().Value;
        return message.Replace(_folder.Root, "FOLDER", StringComparison.Ordinal).Replace($"{ports.SiloPort}", "SILO", StringComparison.Ordinal).Replace($"{ports.GatewayPort}", "GATEWAY", StringComparison.Ordinal);
    }

    private async Task MakeAsync(string set, DateTimeOffset now) => Assert.Equal(
        0, (await CommandRun.RunAsync([], new VirtualTimeProvider(now), "certificates", _folder.PathOf(set), "--server", "a=127.0.0.1", "b", "c")).ExitCode);

    private void Use(string certificate)
    {
        File.Copy(_folder.PathOf($"{certificate}-key.pem"), _folder.PathOf("current-key.pem"), overwrite: true);
        File.Copy(_folder.PathOf($"{certificate}.pem"), _folder.PathOf("current.pem"), overwrite: true);
        File.Copy(_folder.PathOf("own/ca.pem"), _folder.PathOf("ca.pem"), overwrite: true);
    }

    private (string Certificate, string Key, string Ca) PathsOf(string certificate) => (
        _folder.PathOf($"{certificate}.pem"), _folder.PathOf($"{certificate}-key.pem"), _folder.PathOf(Path.Combine(Path.GetDirectoryName(certificate)!, "ca.pem")));

    private CertificateFiles FilesOf(string certificate)
    {
        var (own, key, ca) = PathsOf(certificate);
        return new(own, key, ca);
    }

    private async Task<ThrottleServer> StartAsync(string? certificate, ThrottleServer? primary = null, RedisServer? redis = null)
    {
        var server = new ServerBuilder(new SiloEngine());
        (server.Options.Urls, server.Options.Rules) = (["http://127.0.0.1:0"], _folder.PathOf("rules.yaml"));
        server.Options.Log = ["Error"];
        server.Get<RedisOptions>().Port = "0";
        server.Get<GrpcOptions>().Port = "0";
        var member = server.Get<MemberOptions>();
        (member.SiloPort, member.GatewayPort) = (FreePorts.Take(), FreePorts.Take());
        if (redis is null)
        {
            member.Primary = $"127.0.0.1:{(primary is null ? member.SiloPort : primary.Services.GetRequiredService<IOptions<EndpointOptions>>().Value.SiloPort)}";
        }
        else
        {
            (member.Redis, member.AdvertisedAddress) = (redis.ConnectionString, "127.0.0.1");
        }

        if (certificate is not null)
        {
            (member.Certificate, member.CertificateKey, member.Ca) = PathsOf(certificate);
        }

        var silo = await server.StartAsync();
        _silos.Add(silo);
        return silo;
    }

    /// <summary>An application's own silo, which others reach only through the relay.</summary>
    private IHost NewSilo(RecordingRelay relay, int primary, string? certificate)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(relay.Port, FreePorts.Take(), new IPEndPoint(IPAddress.Loopback, primary));
            silo.Configure<EndpointOptions>(ports => ports.SiloListeningEndpoint = relay.Target);
            silo.AddMemoryGrainStorage("throttle");
            silo.AddThrottleGrains(grains => grains.FirstRules = new([LimitBy.TokenBucket(Rule, 20, "1/d", "user")]));
            if (certificate is not null)
            {
                silo.UseCertificate(FilesOf(certificate));
            }
        });
        builder.Services.AddThrottleClient();
        return builder.Build();
    }

    private IHost NewClient(IPEndPoint gateway, string? certificate)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleansClient(client =>
        {
            client.UseStaticClustering(gateway).Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("throttle", "throttle"));
            if (certificate is not null)
            {
                client.UseCertificate(FilesOf(certificate));
            }
        });
        builder.Services.AddThrottleClient();
        return builder.Build();
    }

    [GeneratedRegex(@"\d{4}-\d\d-\d\d \d\d:\d\d")]
    private static partial Regex Dates();
}
