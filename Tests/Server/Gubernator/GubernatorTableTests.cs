using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Throttle.Server.Gubernator.Protocol;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Gubernator;

/// <summary>gubernator's published answers, over HTTP and over gRPC; each row after those of its case before it.</summary>
[Trait("Category", "Exhaustive")]
public sealed class GubernatorTableTests(GubernatorTableTests.SharedServer server) : IClassFixture<GubernatorTableTests.SharedServer>
{
    private const string Table = "gubernator.tsv";
    private static readonly TimeSpan Week = TimeSpan.FromDays(7);
    private static int s_keys;
    private readonly TestNode _node = server.Node!;

    [Theory]
    [MemberData(nameof(TableReader.Rows), Table, MemberType = typeof(TableReader))]
    public Task Row_IsAnsweredAsPublished_OrForAReason(string name, int row) => CheckAsync(name, row, AskAsync);

    [Theory]
    [MemberData(nameof(TableReader.Rows), Table, MemberType = typeof(TableReader))]
    public Task Row_OverGrpc_IsAnsweredAsPublished_OrForAReason(string name, int row) => CheckAsync(name, row, AskGrpcAsync);

    private async Task CheckAsync(string name, int row, Func<string, IReadOnlyDictionary<string, string>, Task<JsonElement>> ask)
    {
        var rows = TableReader.Read(Table).Where(r => string.Equals(r["case"], name, StringComparison.Ordinal)).Take(row + 1).ToArray();
        var key = $"account:{Interlocked.Increment(ref s_keys)}";
        var clock = _node.Node.VirtualClock!;

        // Each row has its own key, and begins at the same time of the week.
        var timeOfWeek = TimeSpan.FromTicks((clock.GetUtcNow() - TestNode.Start).Ticks % Week.Ticks);
        clock.Advance(Week - timeOfWeek);
        var began = clock.GetUtcNow();
        foreach (var current in rows)
        {
            clock.Advance(began.AddMilliseconds(Number(current["at"])) - clock.GetUtcNow());
            var answer = await ask(key, current);
            Assert.Equal("", answer.GetProperty("error").GetString());
            Assert.Equal(
                (current["status"], current["remaining"], current["limit"]),
                (Text(answer, "status"), Text(answer, "remaining"), Text(answer, "limit")));
            var reset = current["reset"];
            if (reset != "-")
            {
                var expected = reset == "none" ? 0 : began.ToUnixTimeMilliseconds() + Number(reset);
                Assert.Equal(expected.ToString(CultureInfo.InvariantCulture), Text(answer, "reset_time"));
            }
        }
    }

    [Fact]
    public void Row_ThatIsNotAnsweredAsPublished_HasAReason() =>
        Assert.All(TableReader.Read(Table), row => Assert.Equal(row["theirs"] == "=", row["reason"].Length == 0));

    private static string BodyOf(string key, IReadOnlyDictionary<string, string> row) =>
        $$"""
        {"requests":[{"name":"requests_per_second","uniqueKey":"{{key}}","hits":"{{row["hits"]}}","limit":"{{row["limit"]}}",
          "duration":{{row["duration"]}},"algorithm":"{{row["algorithm"]}}","behavior":{{row["behavior"]}},"burst":"{{row["burst"]}}"}]}
        """;

    private async Task<JsonElement> AskGrpcAsync(string key, IReadOnlyDictionary<string, string> row)
    {
        using var caller = new GrpcCaller(_node.Node);
        var answer = await caller.AskAsync<GetRateLimitsReq, GetRateLimitsResp>("pb.gubernator.V1/GetRateLimits", GetRateLimitsReq.Parser.ParseJson(BodyOf(key, row)));
        var json = new JsonFormatter(JsonFormatter.Settings.Default.WithFormatDefaultValues(true).WithPreserveProtoFieldNames(true));
        using var document = JsonDocument.Parse(json.Format(Assert.Single(answer.Responses)));
        return document.RootElement.Clone();
    }

    private async Task<JsonElement> AskAsync(string key, IReadOnlyDictionary<string, string> row)
    {
        var (status, body) = await _node.AskAsync(BodyOf(key, row), "/v1/GetRateLimits");
        Assert.True(status == 200, body);
        using var document = JsonDocument.Parse(body);
        return document.RootElement.GetProperty("responses")[0].Clone();
    }

    private static string? Text(JsonElement answer, string name) => answer.GetProperty(name).GetString();

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    public sealed class SharedServer : IAsyncLifetime
    {
        internal TestNode? Node { get; private set; }

        public async Task InitializeAsync() => Node = await TestNode.StartAsync(configure: GrpcCaller.Listen);

        public async Task DisposeAsync() => await Node!.DisposeAsync();
    }
}
