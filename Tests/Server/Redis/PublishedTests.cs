namespace Throttle.Tests.Server.Redis;

/// <summary>The answers that redis-cell, throttlecrab and Redis' GCRA are documented to give, asked over a socket.</summary>
[Trait("Category", "Exhaustive")]
public sealed class PublishedTests
{
    private const string Cell = "redis-cell.tsv";
    private const string Crab = "throttlecrab.tsv";
    private const string Gcra = "gcra.tsv";

    /// <summary>The replies to each case. Its rows share one replay.</summary>
    private static readonly Dictionary<(string File, string Name), List<string>> Replies = [];

    [Theory]
    [MemberData(nameof(Rows), Cell)]
    public Task RedisCell_Row_IsAnsweredAsPublished(string name, int row) => CheckAsync(Cell, name, row);

    [Theory]
    [MemberData(nameof(Rows), Crab)]
    public Task Throttlecrab_Row_IsAnsweredAsPublished(string name, int row) => CheckAsync(Crab, name, row);

    [Theory]
    [MemberData(nameof(Rows), Gcra)]
    public Task Gcra_Row_IsAnsweredAsPublished(string name, int row) => CheckAsync(Gcra, name, row);

    public static TheoryData<string, int> Rows(string file) => PublishedTable.Rows(file);

    private static async Task CheckAsync(string file, string name, int row)
    {
        var rows = PublishedTable.Case(file, name);
        if (!Replies.TryGetValue((file, name), out var replies))
        {
            replies = await ReplayAsync(rows);
            Replies.Add((file, name), replies);
        }

        AssertIs(rows[row].Reply, replies[row]);
    }

    private static async Task<List<string>> ReplayAsync(PublishedTable.Row[] rows)
    {
        await using var node = await RedisNode.StartAsync();
        using var client = node.Connect();
        var replies = new List<string>();
        for (var i = 0; i < rows.Length; i++)
        {
            node.Clock.Advance(rows[i].At - (i == 0 ? TimeSpan.Zero : rows[i - 1].At));
            client.Send(rows[i].Command + "\r\n");
            replies.Add(client.Read());
        }

        return replies;
    }

    private static void AssertIs(string expected, string actual)
    {
        if (!char.IsAsciiDigit(expected[0]))
        {
            Assert.StartsWith(expected, actual, StringComparison.Ordinal);
            return;
        }

        var (expectedFields, fields) = (expected.Split(','), actual.Split(','));
        Assert.True(expectedFields.Length == fields.Length, $"'{actual}' should be {expected}.");
        Assert.Equal(expected, string.Join(',', fields.Select((field, i) => expectedFields[i] == "*" ? "*" : field)));
    }
}
