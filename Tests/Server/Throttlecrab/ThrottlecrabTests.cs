using System.Globalization;
using System.Text.Json;
using Grpc.Core;
using Throttle.Server.Throttlecrab.Protocol;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;
using Throttle.Tests.Server.Redis;

namespace Throttle.Tests.Server.Throttlecrab;

/// <summary>The published cases of throttlecrab over HTTP and gRPC. Over the Redis protocol, <see cref="PublishedTests"/> has them.</summary>
public sealed class ThrottlecrabTests
{
    private const string Table = "throttlecrab.tsv";
    private const string Refused = "ERR";

    public static TheoryData<string, bool> Cases()
    {
        var cases = new TheoryData<string, bool>();
        foreach (var name in PublishedTable.Rows(Table).Select(row => (string)row[0]).Distinct(StringComparer.Ordinal))
        {
            cases.Add(name, false);
            cases.Add(name, true);
        }

        return cases;
    }

    [Theory]
    [MemberData(nameof(Cases))]
    [Trait("Category", "Exhaustive")]
    public async Task Throttle_RowsOfACase_AreAnsweredAsOverRedis(string name, bool isGrpc)
    {
        await using var node = await TestNode.StartAsync(configure: GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);
        var before = TimeSpan.Zero;
        foreach (var row in PublishedTable.Case(Table, name))
        {
            node.Node.VirtualClock!.Advance(row.At - before);
            before = row.At;
            if (NumbersOf(row.Command) is not { } numbers || (isGrpc && Array.Exists(numbers, number => number is 0 or > int.MaxValue)))
            {
                continue;
            }

            var key = row.Command.Split(' ')[1].Trim('"');
            var answer = isGrpc ? await AskGrpcAsync(caller, key, numbers) : await AskHttpAsync(node, key, numbers);
            AssertIs(isGrpc ? Shorten(row.Reply) : row.Reply, answer, row.Command);
        }
    }

    [Fact]
    public async Task Throttle_WithoutAQuantity_TakesOne()
    {
        await using var node = await TestNode.StartAsync(configure: GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);

        var (_, http) = await node.AskAsync("""{"key":"k","max_burst":10,"count_per_period":100,"period":60}""", "/throttle");
        var grpc = await caller.AskAsync<ThrottleRequest, ThrottleResponse>(
            "throttlecrab.RateLimiter/Throttle", new() { Key = "k", MaxBurst = 10, CountPerPeriod = 100, Period = 60 });

        Assert.Equal("""{"allowed":true,"limit":10,"remaining":9,"reset_after":5,"retry_after":0}""", http);
        Assert.Equal((true, 8), (grpc.Allowed, grpc.Remaining));
    }

    /// <summary>The numbers of a command; null for another command, and for one that these protocols cannot express.</summary>
    private static long[]? NumbersOf(string command)
    {
        var words = command.Split(' ');
        var numbers = words.Skip(2).Select(word => long.TryParse(word, CultureInfo.InvariantCulture, out var number) ? number : long.MinValue).ToArray();
        return words[0] == "THROTTLE" && numbers.Length is 3 or 4 && !numbers.Contains(long.MinValue) ? [.. numbers, 1] : null;
    }

    private static async Task<string> AskHttpAsync(TestNode node, string key, long[] numbers)
    {
        var (status, body) = await node.AskAsync(
            $$"""{"key":"{{key}}","max_burst":{{numbers[0]}},"count_per_period":{{numbers[1]}},"period":{{numbers[2]}},"quantity":{{numbers[3]}}}""", "/throttle");
        if (status == 400)
        {
            return Refused;
        }

        using var answer = JsonDocument.Parse(body);
        long Number(string field) => answer.RootElement.GetProperty(field).GetInt64();
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{(answer.RootElement.GetProperty("allowed").GetBoolean() ? 1 : 0)},{Number("limit")},{Number("remaining")},{Number("reset_after")},{Number("retry_after")}");
    }

    private static async Task<string> AskGrpcAsync(GrpcCaller caller, string key, long[] numbers)
    {
        var request = new ThrottleRequest
        {
            Key = key,
            MaxBurst = (int)numbers[0],
            CountPerPeriod = (int)numbers[1],
            Period = (int)numbers[2],
            Quantity = (int)numbers[3],
        };
        try
        {
            var answer = await caller.AskAsync<ThrottleRequest, ThrottleResponse>("throttlecrab.RateLimiter/Throttle", request);
            return string.Create(
                CultureInfo.InvariantCulture, $"{(answer.Allowed ? 1 : 0)},{answer.Limit},{answer.Remaining},{answer.ResetAfter},{answer.RetryAfter}");
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.InvalidArgument)
        {
            return Refused;
        }
    }

    /// <summary>The numbers of an answer, cut to the 32 bits of the gRPC service.</summary>
    private static string Shorten(string reply) => string.Join(
        ',', reply.Split(',').Select(field => long.TryParse(field, CultureInfo.InvariantCulture, out var number) && number > int.MaxValue ? $"{int.MaxValue}" : field));

    private static void AssertIs(string expected, string actual, string command)
    {
        if (expected.StartsWith(Refused, StringComparison.Ordinal))
        {
            Assert.True(actual == Refused, $"{command} is answered with {actual}.");
            return;
        }

        var (wanted, fields) = (expected.Split(','), actual.Split(','));
        Assert.True(wanted.Length == fields.Length, $"{command} is answered with {actual} instead of {expected}.");
        Assert.Equal(expected, string.Join(',', fields.Select((field, i) => wanted[i] == "*" ? "*" : field)));
    }
}
