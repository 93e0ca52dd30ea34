using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Tests.Cluster.Releases.Harness;

namespace Throttle.Tests.Cluster.Releases;

public sealed class SavedStateTests
{
    public static IEnumerable<object[]> States =>
        Fixtures.Releases.SelectMany(release => StatesOf(release).Keys.Select(name => new object[] { release, name }));

    /// <summary>Both sides are saved by today's code, so a new format passes as long as it reads the old one correctly.</summary>
    [Theory]
    [MemberData(nameof(States))]
    public void Restore_StateOfARelease_EqualsTheStateAfterTheSameHistory(string release, string name)
    {
        var live = StateSamples.All[name]();
        if (live is Bucket<CreditsState> balance && release is "0.1.0" or "0.2.0" or "0.3.0")
        {
            // These releases stored the funded amount only above the maximum.
            balance.State = balance.State with { Funded = Math.Max(balance.State.Funded, balance.Limiter.Limit) };
        }

        var restored = Bucket.Restore(live.Spec, Convert.FromHexString(StatesOf(release)[name]));

        Assert.Equal(Saved(live), Saved(restored));
        if (release == "0.1.0")
        {
            // The comparison above leaves out nothing that this release has stored.
            Assert.Equal(StatesOf(release)[name], Saved(live), ignoreCase: true);
        }

        // The same history now leaves more behind than 0.1.0 kept, such as the amounts of credits.
        string Saved(Bucket bucket) => Convert.ToHexString(release == "0.1.0" ? FirstFormat.Save(bucket) : bucket.Save());
    }

    [Fact]
    public void Samples_EveryStateKindOfEveryAlgorithm_HasOne()
    {
        var today = StateSamples.All.Values.Select(sample => sample()).Select(bucket => (bucket.Spec.Algorithm, bucket.Save()[0]));
        var released = Fixtures.Releases.SelectMany(StatesOf)
            .Select(state => (StateSamples.All[state.Key]().Spec.Algorithm, Convert.FromHexString(state.Value)[0]));

        Assert.Empty(Algorithms.All.SelectMany(algorithm => algorithm.StateKinds.Select(kind => (algorithm.Name, kind.Number))).Except([.. today, .. released]));
    }

    private static Dictionary<string, string> StatesOf(string release) => FixtureFiles.Read<string>(Fixtures.PathOf(release, FixtureFiles.States));
}
