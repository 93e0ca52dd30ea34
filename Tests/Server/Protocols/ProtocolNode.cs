using System.Net;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Server;
using Throttle.Server.Access;
using Throttle.Server.Hosting;
using Throttle.Server.Local;
using Throttle.Server.Redis;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;
using Throttle.Tests.Server.Redis;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Throttle.Tests.Server.Protocols;

/// <summary>
/// A server with the rules of two teams, which takes a call on any protocol as one line: <c>POST /path body</c>, <c>gRPC Method json</c> or
/// <c>RESP arguments</c>. Single quotes stand for double ones.
/// </summary>
internal sealed class ProtocolNode(ThrottleServer server, Hook hook, TempFolder folder, Dictionary<string, string> secrets) : IAsyncDisposable
{
    private readonly HttpClient _http = new() { BaseAddress = new(server.Addresses[0]) };
    private readonly GrpcCaller _grpc = new(server);
    private int _keys;

    public static MethodDescriptor[] GrpcMethods { get; } =
    [
        .. typeof(ThrottleServer).Assembly.GetTypes().Select(type => type.GetProperty("Descriptor")).Where(property => property?.PropertyType == typeof(ServiceDescriptor))
            .SelectMany(property => ((ServiceDescriptor)property!.GetValue(null)!).Methods).Distinct(),
    ];

    public ThrottleServer Server => server;

    public LossyThrottle Throttle => (LossyThrottle)server.Throttle;

    /// <summary>Starts a server. Its tokens are named after their scope: <c>edit</c> is for all rules, and <c>edit:a</c> for those of team a.</summary>
    public static async Task<ProtocolNode> StartAsync(bool askNeedsToken = false)
    {
        var (folder, hook) = (new TempFolder(), await Hook.StartAsync());
        hook.Answer = _ => 500;
        var tokens = (from scope in Enum.GetValues<AccessScopes>().Skip(1)
                      from team in (string[])["", ":a", ":b"]
                      let secret = AccessToken.Create()
                      let token = new AccessToken($"{(scope == AccessScopes.Admin ? "all" : scope.ToString().ToLowerInvariant())}{team}", scope, AccessToken.HashOf(secret))
                      select (Token: token with { Rules = team.Length == 0 ? null : [$"{team[1..]}-*"] }, Secret: secret)).ToArray();
        await new TokenList([.. tokens.Select(one => one.Token)]).WriteAsync(folder.PathOf("tokens.json"), default);
        var server = new ServerBuilder(new LossyEngine());
        (server.Options.Urls, server.Options.VirtualClock, server.Options.Watch) = (["http://127.0.0.1:0"], TestNode.Start, false);
        (server.Options.Tokens, server.Options.AskNeedsToken) = (folder.PathOf("tokens.json"), askNeedsToken);
        server.Options.Rules = folder.Write("rules.yaml", $$"""
            version: 1
            rules:
              - { id: a-paid, match: { team: a }, key: [user|lower], limit: { algorithm: credits, initial: 100, max: 1000, debt: 50 } }
              - { id: a-jobs, match: { team: a }, key: [job], limit: { algorithm: concurrency, limit: 9, lease: 1h } }
              - { id: a-level, match: { team: a }, key: [tank], limit: { algorithm: leaky-bucket, capacity: 9, leak: 1/s, adaptive: { settable: true } } }
              - { id: a-mail, match: { team: a }, key: [box], limit: { algorithm: queue, capacity: 9, drain: 1/h }, deliver: { url: "{{hook.Url}}", attempts: 1 } }
              - { id: a-text, match: { team: a }, key: [model], cost: words, limit: { algorithm: fixed-window, limit: 100, window: 1h } }
              - id: a-plans
                match: { team: a }
                key: [customer]
                limit: { by: plan, default: { algorithm: fixed-window, limit: 10, window: 1h }, gold: { algorithm: credits, max: 100000 } }
              - { id: b-paid, match: { team: b }, key: [user], limit: { algorithm: credits, initial: 100, max: 1000 } }
            """);
        server.Get<RedisOptions>().EndPoint = new(IPAddress.Loopback, 0);
        GrpcCaller.Listen(server);
        return new(await server.StartAsync(), hook, folder, tokens.ToDictionary(one => one.Token.Name, one => one.Secret, StringComparer.Ordinal));
    }

    public string SecretOf(string token) => secrets[token];

    /// <summary>Replaces <c>$key</c> by an unused key, and the other names with a dollar sign by things that it creates for this key.</summary>
    public async Task<(string Call, string Key)> PrepareAsync(string call)
    {
        var key = $"k{++_keys}";
        foreach (var name in ((string[])["$key", "$hold", "$lease", "$rule", "$work", "$granted"]).Where(call.Contains))
        {
            call = call.Replace(name, await CreateAsync(name, key), StringComparison.Ordinal);
        }

        return (call, key);
    }

    /// <summary>Makes a call. The status is that of HTTP on every protocol.</summary>
    public async Task<Reply> SendAsync(string call, string? token = "all", string? id = null)
    {
        var (parts, secret) = (call.Replace('\'', '"').Split(' ', 3), token is null ? null : secrets[token]);
        var headers = new (string Name, string? Value)[] { ("authorization", secret is null ? null : $"Bearer {secret}"), ("idempotency-key", id) }
            .Where(header => header.Value is not null).ToDictionary(header => header.Name, header => header.Value!, StringComparer.Ordinal);
        return parts[0] switch
        {
            "RESP" => SendRedis([.. call.Split(' ')[1..], .. id is null || parts[1] == "THROTTLE.SETTLE" ? [] : new[] { "ID", id }], secret),
            "gRPC" => await SendGrpcAsync(parts[1], parts[2], headers),
            _ => await SendHttpAsync(parts, headers),
        };
    }

    public async Task<long> RemainingAsync(string key, string rule = "a-paid") => (await Throttle.InspectAsync(rule, key))!.Value.Limiter.Remaining;

    /// <summary>Returns the audit log, the oldest entry first.</summary>
    public async Task<string[]> AuditAsync() =>
    [
        .. (await server.Services.GetRequiredService<IAuditLog>().ListAsync(null, IAuditLog.MaxPage)).Entries.Reverse()
            .Select(entry => $"{entry.Action} {entry.Key} {entry.Before} {entry.After} {entry.Comment}".TrimEnd()),
    ];

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        _grpc.Dispose();
        await server.StopAsync();
        await server.DisposeAsync();
        await hook.DisposeAsync();
        folder.Dispose();
    }

    private async Task<string> CreateAsync(string name, string key)
    {
        switch (name)
        {
            case "$hold":
                return (await Throttle.HoldAsync(new([("team", "a"), ("user", key), ("job", key)], 5))).Decision.Hold!;
            case "$lease":
                return (await Throttle.AcquireAsync([("team", "a"), ("job", key)])).Lease!;
            case "$granted":
                var granted = await SendAsync($"gRPC Acquire {{'rule':'a-paid','key':'{key}','cost':5,'withGrants':true}}");
                return $"{{'rules':[{granted["rule"]}],'at':'{granted["at"]}'}}";
            case "$rule":
                Assert.Equal(201, (await SendAsync($"PUT /v1/rules/a-{key} {{'match':{{'team':'a'}},'key':['spare'],'limit':{{'algorithm':'credits','max':1}}}}")).Status);
                return $"a-{key}";
            case "$work":
                await SendAsync($"POST /v1/queues/a-mail/{key}?id=failed x");
                await Eventually.IsTrueAsync(async () => (await server.Services.GetRequiredService<IWorkQueues>().ListFailedAsync("a-mail", key)).Count == 1, "the work has failed");
                await SendAsync($"POST /v1/queues/a-mail/{key}?id=waiting x");
                return key;
            default:
                return key;
        }
    }

    private async Task<Reply> SendHttpAsync(string[] parts, Dictionary<string, string> headers)
    {
        using var request = new HttpRequestMessage(new(parts[0]), parts[1]) { Content = parts.Length > 2 ? new StringContent(parts[2], null, "application/json") : null };
        Assert.All(headers, header => Assert.True(request.Headers.TryAddWithoutValidation(header.Key, header.Value)));
        using var response = await _http.SendAsync(request);
        return new((int)response.StatusCode, await response.Content.ReadAsStringAsync(), response.Headers.Contains("Idempotent-Replayed"));
    }

    private async Task<Reply> SendGrpcAsync(string name, string json, Dictionary<string, string> headers)
    {
        var (method, bytes) = (GrpcMethods.Single(method => method.Name == name), Marshallers.Create<byte[]>(value => value, value => value));
        using var call = _grpc.Invoker.AsyncUnaryCall(
            new Method<byte[], byte[]>(MethodType.Unary, method.Service.FullName, name, bytes, bytes),
            null,
            new([.. headers.Select(header => new Metadata.Entry(header.Key, header.Value))]),
            method.InputType.Parser.ParseJson(json).ToByteArray());
        try
        {
            return new(200, $"{method.OutputType.Parser.ParseFrom(await call)}", (await call.ResponseHeadersAsync).Get("idempotent-replayed") is not null);
        }
        catch (RpcException e)
        {
            var status = e.StatusCode switch { StatusCode.InvalidArgument => 400, StatusCode.Unauthenticated => 401, StatusCode.PermissionDenied => 403, StatusCode.Unavailable => 503, _ => 500 };
            return new(status, e.Status.Detail, false);
        }
    }

    private Reply SendRedis(string[] arguments, string? secret)
    {
        using var redis = new RedisClient(RedisNode.EndPointOf(server));
        Assert.Equal("OK", secret is null ? "OK" : redis.Ask("AUTH", secret));
        var reply = redis.Ask(arguments);
        return new(reply.Split(' ')[0] switch { "ERR" => 400, "NOAUTH" => 401, "NOPERM" => 403, "TRYAGAIN" => 503, _ => 200 }, reply, reply.Contains("repeated,1", StringComparison.Ordinal));
    }

    internal sealed record Reply(int Status, string Text, bool IsRepeated)
    {
        /// <summary>A member of a JSON answer; empty if it is missing.</summary>
        public string this[string name] => JsonElement.Parse(Text).TryGetProperty(name, out var value) ? value.ToString() : "";
    }

    private sealed class LossyEngine : IEngine
    {
        private readonly LocalEngine _local = new();

        public bool WatchesRules => false;

        public async Task AddToAsync(WebApplicationBuilder builder, EngineContext context, CancellationToken cancellationToken)
        {
            await _local.AddToAsync(builder, context, cancellationToken);
            builder.Services.AddSingleton<IThrottle>(provider => new LossyThrottle(provider.GetRequiredService<LocalThrottle>()));
        }

        public IRules RulesOf(IServiceProvider services) => _local.RulesOf(services);
    }
}
