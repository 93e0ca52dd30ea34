using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.Files;

/// <summary>A watched rule file that the server cannot write.</summary>
public sealed class UnwritableWatchTests
{
    [UnixFact]
    public async Task File_ReplacedAfterAFailedWriteBack_IsApplied()
    {
        using var folder = new TempFolder();

        // The name leaves no room for that of a temporary file, so a write fails even for root.
        var path = folder.Write(new string('r', 250), TextOf("first"));
        var store = new LocalRules(RuleFileReader.Read(TextOf("first")));
        await using var file = await RuleFile.OpenAsync(path, new() { IsWatched = false });
        file.Over(store, isFollowed: true);
        await file.FollowAsync();
        store.Replace(RuleFileReader.Read(TextOf("elsewhere")));
        await Eventually.IsTrueAsync(() => file.LastError is IOException, "the write-back has failed");

        File.Move(folder.Write("next", TextOf("next")), path, overwrite: true);
        await file.CheckAsync();

        Assert.Equal(("next", 3), (store.Current.Rules[0].Id, store.Current.Version));
        Assert.Null(file.LastError);
    }

    private static string TextOf(string id) => $"version: 1\nrules:\n- {{ id: {id}, limit: {{ algorithm: block }} }}\n";
}
