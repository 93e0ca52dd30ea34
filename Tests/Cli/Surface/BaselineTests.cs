namespace Throttle.Tests.Cli.Surface;

public sealed class BaselineTests : IDisposable
{
    private readonly TempFolder _folder = new();

    [Theory]
    [InlineData("a;b", "a", true)]
    [InlineData("a;b", "a;c", true)]
    [InlineData("a", "a;b", false)]
    [InlineData("a at most 10", "a at most 9", true)]
    [InlineData("a at most 10", "a at most 11", false)]
    [InlineData("a at most 10;a at most 11", "a at most 11", false)]
    [InlineData("a at most 10", "b at most 11", true)]
    [InlineData("a at least 0.5", "a at least 0.6", true)]
    [InlineData("a at least 0.5", "a at least -1", false)]
    [InlineData("a", "a;a requires b", true)]
    [InlineData("a", "a;c;c requires b", false)]
    [InlineData("a;a requires b", "a", false)]
    public void Record_AChange_FailsForABreakAndKeepsTheReleasedLines(string released, string current, bool isBreak)
    {
        var faults = Create(released).Compare(current.Split(';'), records: true);

        Assert.Equal(isBreak, faults.Count > 0);
        Assert.Equal(released.Split(';'), File.ReadAllLines(_folder.PathOf("part.Shipped.txt")));
    }

    [Fact]
    public void Addition_MadeOrWithdrawn_FailsUntilItIsRecorded()
    {
        var baseline = Create("a");

        Assert.Contains("New: b", baseline.Compare(["a", "b"], records: false));
        Assert.Empty(baseline.Compare(["a", "b"], records: true));
        Assert.Empty(baseline.Compare(["a", "b"], records: false));
        Assert.Contains("Gone before its release: b", baseline.Compare(["a"], records: false));
        Assert.Empty(baseline.Compare(["a"], records: true));
    }

    public void Dispose() => _folder.Dispose();

    private Baseline Create(string released)
    {
        _folder.Write("part.Shipped.txt", released.Replace(';', '\n'));
        _folder.Write("part.Unshipped.txt", "");
        return new(_folder.PathOf("part"));
    }
}
