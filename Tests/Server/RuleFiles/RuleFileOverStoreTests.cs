using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.RuleFiles;

/// <summary>A rule file in front of rules that are kept somewhere else, and that others change, too.</summary>
public sealed class RuleFileOverStoreTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private string FilePath => _folder.PathOf("rules.yaml");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Follow_StoreHasOtherRules_TheyStayAndSoDoesTheFile()
    {
        var store = new LocalRules([Named("stored")], version: 7);
        var reports = new List<string>();
        await using var file = await OpenAsync(store, isFollowed: true, reports);

        Assert.Equal(("stored", 7L), (Ids(store), file.Current.Version));
        Assert.Contains("version 7, so the different rules of", Assert.Single(reports), StringComparison.Ordinal);
        Assert.Contains("id: filed", await File.ReadAllTextAsync(FilePath), StringComparison.Ordinal);

        // An edit replaces the file, whose rules were never in force: they are kept beside it.
        await file.ReplaceAsync([Named("edited")], expectedVersion: 7);
        Assert.Equal("edited", Ids(store));
        Assert.Contains("id: edited", await File.ReadAllTextAsync(FilePath), StringComparison.Ordinal);
        Assert.Contains("id: filed", await File.ReadAllTextAsync(file.KeptPath!), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Follow_FileIsTheSource_ItsRulesReplaceThoseOfTheStore()
    {
        var store = new LocalRules([Named("stored")], version: 7);
        var reports = new List<string>();
        await using var file = await OpenAsync(store, isFollowed: true, reports, isSource: true);

        Assert.Equal(("filed", 8L), (Ids(store), file.Current.Version));
        Assert.Empty(reports);

        await file.ReplaceAsync([Named("edited")], expectedVersion: 8);
        Assert.Contains("id: edited", await File.ReadAllTextAsync(FilePath), StringComparison.Ordinal);
        Assert.Null(file.KeptPath);
    }

    [Fact]
    public async Task Store_ChangedByOthers_IsWrittenToTheFile()
    {
        var store = new LocalRules([Named("filed")]);
        await using var file = await OpenAsync(store, isFollowed: true);

        store.Replace([Named("elsewhere")]);

        await Eventually.IsTrueAsync(
            async () => (await File.ReadAllTextAsync(FilePath)).Contains("id: elsewhere", StringComparison.Ordinal), "the file has the new rule");
        Assert.Equal(2, store.Current.Version);
    }

    [Fact]
    public async Task File_Edited_IsPutInForceInTheStore()
    {
        var store = new LocalRules([Named("filed")]);
        await using var file = await OpenAsync(store, isFollowed: true);

        await File.WriteAllTextAsync(FilePath, TextOf("typed"));

        await Eventually.IsTrueAsync(() => Ids(store) == "typed", "the edit is in force");
    }

    [Fact]
    public async Task File_EditedWhileOthersChangeTheRules_IsKeptBesideTheirs()
    {
        // The file hears of new rules after this handler, so that it finds an edit of rules that are no longer in force.
        var store = new LocalRules([Named("filed")]);
        store.Changed += _ => File.WriteAllText(FilePath, TextOf("typed"));
        await using var file = await OpenAsync(store, isFollowed: true);

        store.Replace([Named("elsewhere")]);

        await Eventually.IsTrueAsync(() => File.Exists($"{FilePath}.1"), "the late edit is kept");
        await Eventually.IsTrueAsync(
            async () => (await File.ReadAllTextAsync(FilePath)).Contains("id: elsewhere", StringComparison.Ordinal), "the file has the rules in force");
        Assert.Contains("id: typed", await File.ReadAllTextAsync($"{FilePath}.1"), StringComparison.Ordinal);
        Assert.Equal("elsewhere", Ids(store));
    }

    [Fact]
    public async Task File_NotFollowed_IsNeitherWrittenNorReadUntilAsked()
    {
        var store = new LocalRules([Named("filed")]);
        await using var file = await OpenAsync(store, isFollowed: false);

        await file.ReplaceAsync([Named("edited")]);
        Assert.Contains("id: filed", await File.ReadAllTextAsync(FilePath), StringComparison.Ordinal);
        Assert.Contains("The rules of the file are different", await file.DescribeAsync(), StringComparison.Ordinal);
        Assert.Equal("edited", Ids(store));

        await File.WriteAllTextAsync(FilePath, TextOf("typed"));
        Assert.EndsWith("is in force.", await file.DescribeAsync(), StringComparison.Ordinal);
        Assert.Equal("typed", Ids(store));
    }

    [Fact]
    public async Task Replace_StoreFails_LeavesTheFileAsItWas()
    {
        var store = new FailingStore(new LocalRules([Named("filed")]));
        await using var file = await OpenAsync(store, isFollowed: true);
        var before = await File.ReadAllTextAsync(FilePath);

        await Assert.ThrowsAsync<FailureException>(async () => await file.ReplaceAsync([Named("edited")]));

        Assert.Equal(before, await File.ReadAllTextAsync(FilePath));
        Assert.Null(file.LastError);
    }

    [Fact]
    public async Task Dispose_RightAfterAnEditElsewhere_WritesItToTheFile()
    {
        var store = new LocalRules([Named("filed")]);
        var file = await OpenAsync(store, isFollowed: true);

        await store.ReplaceAsync([Named("edited")]);
        await file.DisposeAsync();

        Assert.Contains("id: edited", await File.ReadAllTextAsync(FilePath), StringComparison.Ordinal);
    }

    private async Task<RuleFile> OpenAsync(IRules store, bool isFollowed, List<string>? reports = null, bool isSource = false)
    {
        await File.WriteAllTextAsync(FilePath, TextOf("filed"));
        var file = await RuleFile.OpenAsync(FilePath, new() { IsWatched = false, PollInterval = TimeSpan.FromMilliseconds(20), SettleTime = TimeSpan.Zero });
        file.Reported += report => reports?.Add(report.Message);
        file.Over(store, isFollowed);
        await file.FollowAsync(isSource);
        return file;
    }

    private static string TextOf(string id) => $"version: 1\nrules:\n  - {{ id: {id}, limit: {{ algorithm: gcra, rate: 1/s, burst: 1 }} }}\n";

    private static Rule Named(string id) => Assert.Single(RuleFileReader.Read(TextOf(id)));

    private static string Ids(IRules rules) => string.Join(' ', rules.Current.Rules.Select(rule => rule.Id));

    private sealed class FailingStore(IRules rules) : IRules
    {
        public event Action<RuleSet> Changed
        {
            add => rules.Changed += value;
            remove => rules.Changed -= value;
        }

        public RuleSet Current => rules.Current;

        public KeyOverrides Overrides => rules.Overrides;

        public ValueTask<KeyOverride?> SetOverrideAsync(KeyOverride value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask<KeyOverride?> RemoveOverrideAsync(string rule, string key, EditNote? note = null, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<RuleSet> ReplaceAsync(
            IReadOnlyList<Rule> wanted, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default) =>
            throw new FailureException(Failure.WithNewId(FailureReason.OwnerUnreachable));
    }
}
