namespace Throttle.Tests.Cli.Surface;

public sealed class ShippedListsTests : IDisposable
{
    private const string Shipped = "Core/PublicAPI.Shipped.txt";
    private const string Unshipped = "Core/PublicAPI.Unshipped.txt";

    private readonly TempFolder _folder = new();
    private readonly ShippedLists _lists;

    public ShippedListsTests()
    {
        Directory.CreateDirectory(_folder.PathOf("Core"));
        Directory.CreateDirectory(_folder.PathOf(ShippedLists.Folder));
        _folder.Write($"{ShippedLists.Folder}/checksums.txt", "");
        _folder.Write(Shipped, "#nullable enable\n");
        _folder.Write(Unshipped, "#nullable enable\nA\nC\n");
        _lists = new(_folder.Root);
        Assert.Empty(_lists.Release());
    }

    [Fact]
    public void Lists_OfThisCheckout_AreAsReleased()
    {
        var lists = new ShippedLists(Repository.Root);

        var faults = SurfaceTests.Mode == "release" ? lists.Release() : lists.Check();

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    [Theory]
    [InlineData(Shipped, "#nullable enable\nA\n")]
    [InlineData(Shipped, "#nullable enable\nA\nD\n")]
    [InlineData(Shipped, "#nullable enable\nA\nC\n*REMOVED*C\n")]
    [InlineData(Shipped, "#nullable enable\nA\nD (forwarded, contained in Other)\n")]
    [InlineData(Shipped, "")]
    [InlineData(Unshipped, "#nullable enable\n*REMOVED*C\n")]
    public void Edit_ThatDropsAReleasedLine_FailsAndCannotBeReleased(string list, string text)
    {
        _folder.Write(list, text);

        Assert.NotEmpty(_lists.Release());
        Assert.StartsWith(list, Assert.Single(_lists.Check()), StringComparison.Ordinal);
    }

    [Fact]
    public void List_Deleted_Fails()
    {
        File.Delete(_folder.PathOf(Shipped));

        Assert.StartsWith(Shipped, Assert.Single(_lists.Check()), StringComparison.Ordinal);
    }

    [Fact]
    public void Release_AfterACheckoutOnWindows_MovesTheAdditions()
    {
        _folder.Write(Shipped, "#nullable enable\r\nA\r\nC\r\n");
        _folder.Write(Unshipped, "#nullable enable\r\nB\r\n");

        Assert.Empty(_lists.Release());

        Assert.Equal(["#nullable enable", "A", "B", "C"], File.ReadAllLines(_folder.PathOf(Shipped)));
        Assert.Equal(["#nullable enable"], File.ReadAllLines(_folder.PathOf(Unshipped)));
        Assert.Empty(_lists.Check());
    }

    public void Dispose() => _folder.Dispose();
}
