using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Time;
using Throttle.Server.Envoy;
using Throttle.Server.Http;
using Throttle.Server.RuleFiles;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Envoy;

/// <summary>The bucket of a descriptor in another spelling, beside an older silo and while its own bucket does not answer.</summary>
public sealed class EnvoyWrittenKeyTests : IAsyncLifetime
{
    private const string Config = """
        domain: edge
        descriptors:
          - { key: path, rate_limit: { unit: day, requests_per_unit: 2 } }
        """;

    private readonly LocalThrottle _throttle = new([], new LocalThrottleOptions { TimeProvider = new VirtualTimeProvider(TestNode.Start) });
    private readonly TempFolder _folder = new();

    public Task InitializeAsync() => File.WriteAllTextAsync(_folder.PathOf("a.yaml"), Config);

    public async Task DisposeAsync()
    {
        await _throttle.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Spelling_BesideAnOldSilo_HasTheBucketThatThisSiloWouldUse()
    {
        var mixed = new WatchedLimits(_throttle.InlineLimits) { IsMixed = true };

        Assert.True(await PassesAsync(mixed, "/a/"));
        Assert.True(await PassesAsync(mixed, "/a/", isExact: true));

        Assert.False(await PassesAsync(mixed, "/a/", isExact: true));
        Assert.False(await PassesAsync(mixed, "/a/"));
    }

    [Fact]
    public async Task Look_ThatFailsBesideASharedBucketInUse_LetsThatDecide()
    {
        var failing = new WatchedLimits(_throttle.InlineLimits) { FailsFor = ";" };

        Assert.True(await PassesAsync(failing, "/a"));
        Assert.True(await PassesAsync(failing, "/a;1"));
        Assert.False(await PassesAsync(failing, "/a;2"));
    }

    [Fact]
    public async Task Look_ThatFailsBesideAnUnusedSharedBucket_IsAnErrorAndChargesNothing()
    {
        var failing = new WatchedLimits(_throttle.InlineLimits) { FailsFor = ";" };

        await Assert.ThrowsAsync<FailureException>(() => PassesAsync(failing, "/a;1"));

        Assert.Equal((true, true), (await PassesAsync(failing, "/a"), await PassesAsync(failing, "/a")));
    }

    private async Task<bool> PassesAsync(IInlineLimits limits, string path, bool isExact = false)
    {
        var options = new EnvoyOptions { Config = _folder.Root, ExactSpellings = isExact };
        await using var source = await EnvoyConfigSource.OpenAsync(options, new RuleFileOptions { IsWatched = false });
        using var meter = new EnvoyMeter(_throttle, source);
        var service = new EnvoyService(source, options, limits, meter, new ThrottleApiOptions());
        var request = new EnvoyRequest("edge", [new([new("path", path)])]);
        var (verdict, _) = await service.DecideAsync(request, CancellationToken.None);
        return !verdict.IsOver;
    }

    private sealed class WatchedLimits(IInlineLimits inner) : IInlineLimits
    {
        public bool IsMixed { get; init; }

        public string? FailsFor { get; init; }

        bool IInlineLimits.HaveOlderOwner => IsMixed;

        public bool TryAsk(in InlineCall call, out LimiterDecision decision)
        {
            decision = default;
            return false;
        }

        public ValueTask<Answer<LimiterDecision>> AskAsync(InlineCall call, CancellationToken cancellationToken = default) =>
            FailsFor is not null && call.Key.Contains(FailsFor, StringComparison.Ordinal)
                ? new(Answer<LimiterDecision>.Failed(Failure.Of(FailureReason.NoAnswer)))
                : inner.AskAsync(call, cancellationToken);

        public ValueTask<Answer<LimiterDecision>[]> AskEachAsync(InlineCall[] calls, CancellationToken cancellationToken = default) =>
            inner.AskEachAsync(calls, cancellationToken);
    }
}
