using Microsoft.Extensions.DependencyInjection;
using Throttle.Api.Replication;
using Throttle.Core;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Replication;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.Regions;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Cli.OldNames;

[Obsolete("Tests obsolete members.")]
public sealed class OldCallTests
{
    private static readonly Rule Spaced = RuleFileReader.ReadRule("{ id: calls, limit: { algorithm: spacing, interval: 3s, reservations: 2, grace: 1s } }");

    private readonly LocalThrottleOptions _options = new() { TimeProvider = new VirtualTimeProvider(DateTimeOffset.UnixEpoch) };

    [Fact]
    public async Task BeginAsync_OfAPermit_StartsIt()
    {
        await using var throttle = new LocalThrottle(new LocalRules([Spaced]), _options);
        await using var permit = await throttle.PermitAsync([("api", "search")], TimeSpan.FromSeconds(10), _options.TimeProvider);

        Assert.Equal(PermitOutcome.Begun, await permit.BeginAsync());
        Assert.Equal("Started", permit.Outcome.ToString());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task BeginAsyncAndRanAsync_OfAThrottle_StartAndReport(bool hasDecision)
    {
        await using var throttle = new LocalThrottle(new LocalRules([Spaced]), _options);
        var request = new ThrottleRequest([("api", "search")]);
        var decision = await throttle.ReserveAsync(request);

        var begin = await (hasDecision ? throttle.BeginAsync(decision) : throttle.BeginAsync(request, decision.At));

        Assert.Equal((PermitOutcome.Started, TimeSpan.FromSeconds(1)), (begin.Outcome, begin.Within));
        Assert.True(await (hasDecision ? throttle.RanAsync(decision, TimeSpan.Zero) : throttle.RanAsync(request, decision.At, TimeSpan.Zero)));
    }

    [Fact]
    public async Task ReplaceAsync_WithoutANote_ChecksTheVersion()
    {
        var rules = new LocalRules([Spaced with { OnChange = OnChange.Reset }]);
        var version = rules.Current.Version;

        await rules.ReplaceAsync([Spaced with { OnChange = OnChange.Keep }], version, CancellationToken.None);

        Assert.Equal(OnChange.CarryOver, rules.Current.Rules[0].OnChange);
        await Assert.ThrowsAsync<RuleVersionConflictException>(async () => await rules.ReplaceAsync([], version, CancellationToken.None));
    }

    [Fact]
    public async Task Decision_OfAnInlineLimit_IsTheValue()
    {
        await using var throttle = new LocalThrottle(new LocalRules([]), _options);

        var answer = await throttle.InlineLimits.AskAsync(new InlineCall("mine", "user:42", new GcraSpec(Rate.Parse("30/m"), 16)));

        Assert.Equal(15, answer.Decision.Remaining);
    }

    [Fact]
    public async Task Replicator_AmongTheOptions_ChargesTheOtherRegion()
    {
        var rules = new LocalRules([LimitBy.TokenBucket("shared", capacity: 10, refill: "1/h", key: "user") with { AcrossRegions = true }]);
        var (eu, us) = (new Replicator("eu", 1), new Replicator("us", 1));
        await using var first = new LocalThrottle(rules, _options with { Replicator = eu });
        await using var second = new LocalThrottle(rules, _options with { Replicator = us });
        await first.AcquireAsync([("user", "42")]);

        us.Receive(eu.ReadPage(0));

        Assert.Equal(8, (await second.AcquireAsync([("user", "42")])).Remaining);
    }

    [Fact]
    public void AddReplication_WithEveryOption_AddsRegions()
    {
        var (interval, check) = (TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(7));
        var options = new ReplicationOptions { Region = "eu", Peers = ["https://us.example.com"], Token = "secret", Interval = interval, CheckInterval = check };

        using var services = new ServiceCollection().AddReplication(options, provider => provider).BuildServiceProvider();

        var added = services.GetRequiredService<RegionOptions>();
        Assert.Equal(("eu", "https://us.example.com", "secret", interval, check), (added.Name, added.Peers[0], added.Token, added.Interval, added.CheckInterval));
    }
}
