using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Server.Http;
using Throttle.Server.Redis;

namespace Throttle.Tests.Server.Protocols;

/// <summary>
/// Every operation on every protocol, from <c>operations.tsv</c>. A row has the scope, the rules that the call concerns (those of team a, or all),
/// and what a repeat does: it counts <c>once</c> for its id, it leaves the <c>same</c> state without an id, or <c>each</c> call counts.
/// </summary>
public sealed class OperationTableTests
{
    private static readonly (string Scope, string Rules, string Repeat, string Call)[] Rows =
    [
        .. File.ReadLines(Path.Combine(Repository.Root, "Tests", "Server", "Protocols", "operations.tsv")).Skip(1)
            .Select(line => line.Split('\t')).Select(cells => (cells[0], cells[1], cells[2], cells[3])),
    ];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Operation_OnEveryProtocol_NeedsItsScopeAndItsRules(bool askNeedsToken)
    {
        await using var node = await ProtocolNode.StartAsync(askNeedsToken);
        var wrong = new List<string>();
        foreach (var (scope, rules, _, line) in Rows)
        {
            var isOpen = scope == "ask" && !askNeedsToken;
            foreach (var token in isOpen ? [null] : new[] { null, "ask", "refund", "read", "edit", "all", $"{scope}:a", "all:b" })
            {
                var (call, key) = await node.PrepareAsync(line);
                var before = await StateAsync(node, key);
                var reply = await node.SendAsync(call, token);

                // Batches refuse each item within an answer with the status 200.
                var isRefused = reply.Status is 401 or 403 || Regex.IsMatch(reply.Text, "rule-not-covered|give permits back: ");
                var isAllowed = isOpen || token == "all" || token == scope || token == $"{scope}:{rules}";
                if (isAllowed ? isRefused || reply.Status >= 300 : !isRefused || before != await StateAsync(node, key))
                {
                    wrong.Add($"{line} with token '{token}': {reply}");
                }
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public async Task Operation_Repeated_ChangesNothingMoreAndSaysSo()
    {
        await using var node = await ProtocolNode.StartAsync();
        var wrong = new List<string>();
        foreach (var (_, _, repeat, line) in Rows.Where(row => row.Repeat != "each"))
        {
            var (call, key) = await node.PrepareAsync(line);
            var id = repeat == "same" ? null : line.Contains("the-id", StringComparison.Ordinal) ? "the-id" : $"id-{key}";
            var first = await node.SendAsync(call, id: id);

            // A second reset would undo this.
            await node.SendAsync($"RESP THROTTLE.ACQUIRE a-paid {key}");
            var before = await StateAsync(node, key);
            var second = await node.SendAsync(call, id: id is null || call.StartsWith("RESP", StringComparison.Ordinal) ? id : $"\"{id}\"");
            if (first.Status >= 300 || first.IsRepeated || (second.Status, second.IsRepeated) != (first.Status, id is not null) || before != await StateAsync(node, key))
            {
                wrong.Add($"{line}: {first}, then {second}");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public async Task Table_HasEveryOperationThatChangesSomething()
    {
        await using var node = await ProtocolNode.StartAsync();
        var routes = from endpoint in node.Server.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
                     where endpoint.Metadata.GetMetadata<global::Grpc.AspNetCore.Server.GrpcMethodMetadata>() is null
                     where endpoint.Metadata.GetMetadata<IAuthorizeData>()?.Policy != TokenPolicies.Read
                     let path = endpoint.RoutePattern.RawText!
                     where !path.StartsWith("/console", StringComparison.Ordinal) && !path.Contains("unimplemented", StringComparison.Ordinal)
                     from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods.Except(ApiRoutes.Reading, StringComparer.Ordinal) ?? []
                     select $"{method} {Regex.Replace(path, "{.*?}", "[^ ?]+")}";
        var methods = ProtocolNode.GrpcMethods.Where(method => !method.IsServerStreaming && !method.Name.EndsWith("Check", StringComparison.Ordinal) && method.Service.Name != "Health");
        var commands = RedisCommands.All.Where(command => command.Name.StartsWith("throttle.", StringComparison.Ordinal));
        string[] all = [.. routes, .. methods.Select(method => $"gRPC {method.Name}"), .. commands.Select(command => $"RESP {command.Name.ToUpperInvariant()}")];

        Assert.Contains("POST /v1/rollback", all);
        Assert.All(all, operation => Assert.True(Rows.Any(row => Regex.IsMatch(row.Call, $"^{operation}([ ?]|$)")), $"operations.tsv lacks {operation}."));
    }

    private static async Task<string> StateAsync(ProtocolNode node, string key) => string.Join(
        ' ',
        await node.Throttle.InspectAsync("a-paid", key),
        await node.Throttle.InspectAsync("a-jobs", key),
        node.Server.Rules.Current.Version,
        node.Server.VirtualClock!.GetUtcNow(),
        (await node.AuditAsync()).Length);
}
