using Throttle.Core.Rules;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>A limit holds at the handler, on every way in. Each case is one cell of <see cref="Rows"/> and <see cref="Columns"/>.</summary>
public sealed class AcceptanceTests(TableHosts hosts) : IClassFixture<TableHosts>
{
    public static TheoryData<string, string> Cells(bool needRedis)
    {
        var cells = new TheoryData<string, string>();
        foreach (var row in Rows.All)
        {
            foreach (var column in Columns.All.Where(column => column.NeedsRedis == needRedis && column.ReasonAgainst(row) is null))
            {
                cells.Add(row.Name, column.Name);
            }
        }

        return cells;
    }

    [Theory]
    [MemberData(nameof(Cells), false)]
    public async Task Limit_OnEveryWayIn_HoldsAtTheHandler(string row, string way)
    {
        var played = Rows.All.Single(one => one.Name == row);
        var column = Columns.All.Single(one => one.Name == way);
        await using var scene = await Scene.StartAsync(hosts, column, played.Rules);

        await played.PlayAsync(scene);
    }

    [RedisTheory]
    [MemberData(nameof(Cells), true)]
    public Task Limit_OnEveryWayInWithRedis_HoldsAtTheHandler(string row, string way) => Limit_OnEveryWayIn_HoldsAtTheHandler(row, way);

    [Fact]
    public void Table_ForEveryFieldOfARule_HasARowOrAReason()
    {
        var fields = RuleFields.Describe().Select(field => field.Name.Split('.')[0]).Distinct();

        var covered = FieldRows.All.Select(row => row.Subject).Distinct().Concat(FieldRows.WithoutEffect.Keys);

        Assert.Equal(fields.Order(StringComparer.Ordinal), covered.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Table_InEveryRowAndColumn_HasACell()
    {
        Assert.All(Rows.All, row => Assert.Contains(Columns.All, column => column.ReasonAgainst(row) is null));
        Assert.All(Columns.All, column => Assert.Contains(Rows.All, row => column.ReasonAgainst(row) is null));
    }
}
