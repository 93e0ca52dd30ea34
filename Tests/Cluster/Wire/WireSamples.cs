using System.Net;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Grains.Audit;
using Throttle.Grains.Idempotency;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Grains.Interfaces.Surrogates;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Grains.Queues;
using Throttle.Grains.Rules;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Storage;
using Throttle.Grains.Usage;

namespace Throttle.Tests.Cluster.Wire;

/// <summary>One value of every type that goes over the wire or into storage, no member of it left at its default.</summary>
internal static class WireSamples
{
    private static readonly Grant Grant = new(3, 639_000_000_000_000_001, 639_000_000_600_000_002, new("0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0"));

    private static readonly BucketReply Reply =
        new(LimiterDecision.Allowed(100, 42, 1_500_000, 90_000_000, Grant), 12, owner: 77) { NeverFits = true, Error = "told for the test" };

    private static readonly LimitWire Limit = LimitWire.From(
        new FixedWindowSpec(5000, 0, CalendarUnit.Day, "Europe/Berlin", DayOfWeek.Sunday));

    private static readonly RuleWire Rule = RuleWire.From(new()
    {
        Id = "per-client",
        Match = [new("path", ["/v1/*", "/v2/*"]), Condition.Not("ip", "10.0.0.0/8"), Condition.Present("tenant")],
        Key = ["client", "region|lower"],
        Limit = new LeakyBucketSpec(10, new(1, 10_000_000), new() { Mode = AdaptiveMode.PerCall, EveryTicks = 1_000_000, IsSettable = true }),
        Cost = Cost.Of("bytes"),
        Mode = RuleMode.Shadow,
        OnError = OnError.Deny,
        OnChange = OnChange.Proportional,
        Durability = Durability.Persisted,
        InsteadOf = ["general"],
    }) with
    {
        BucketsSince = 11,
    };

    private static readonly RequestNoteWire Note = new(Grant.LeaseId, 1, 2, 3, ReturnsAtEnd: true, 4, Guid.AllBitsSet, IsHold: true);

    private static readonly HeardCountWire Heard = new("us", 9_007_199_254_740_993, 12, 3);

    private static readonly CountWire Count = new()
    {
        Rule = "shared",
        Key = "42",
        Count = 9_007_199_254_740_993,
        Start = 4,
        Version = 7,
        Consumed = 12,
        Returned = 3,
        Outstanding = 9,
    };

    private static readonly Guid Stamp = new("00112233-4455-6677-8899-aabbccddeeff");

    private const string Trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

    private static readonly WorkWire Work = new("job-1", [1, 0, 255], "text/plain", Trace);

    private static readonly EndedWorkWire Ended = new("job-0", 639_000_000_000_000_001, 639_000_000_000_000_002, 639_000_000_000_000_003);

    private static readonly WorkItemWire Item = new()
    {
        Id = "job-1",
        Payload = [1, 0, 255],
        ContentType = "text/plain",
        EnqueuedAtTicks = 639_000_000_000_000_001,
        DueAtTicks = 639_000_000_000_000_007,
        Attempts = 2,
        NotBeforeTicks = 639_000_000_000_000_009,
        LastError = "busy",
        FailedAtTicks = 639_000_000_000_000_011,
        TraceParent = Trace,
    };

    private static readonly RuleSetWire RuleSet = new(12, [Rule]);

    private static readonly RuleVersionWire Version = new(12, 639_000_000_000_000_001, "admin", "for the fair", 3, 2, 1);

    private static readonly RuleVersionRecord PastVersion = new(Version, [Rule], ["old"], ["old", "per-client"]);

    private static readonly StoredAnswerWire Answered = new(Guid.AllBitsSet, Guid.Empty, 639_000_000_000_000_001, [1, 2]);
    private static readonly AuditEntryWire Change = new(639_000_000_000_000_001, "admin", "reset", "per-client", "42", "3", "20", "for the fair");

    private static readonly OverridePageWire Overrides = new(
        7, 12, [OverrideWire.From(new("api", "acme*", new TokenBucketSpec(100, new(100, 600_000_000)), new("anna", "their fair"), DateTimeOffset.UnixEpoch))]);

    private static readonly UsageCountsWire Counts = new(5, 4, 3, 2, 9_007_199_254_740_993);

    private static readonly UsageSourceRecord Source = new("S192.0.2.1:11111:12345", 639_000_000_000_000_001, 639_000_000_600_000_002);

    private static readonly DecisionWire Decision = new(639_000_000_000_000_001, "per-client", "42", (int)UsageOutcome.Refused, 3, 2, 90_000_000);

    private static readonly SnapshotEntry Snapshot = new("192.0.2.1:11111@5", "ab", 2, 3, 4) { FirstPage = 1, IsValid = true, HasQueues = true };
    private static readonly TopKeysWire TopKeys = new("per-client", 4, ["42", "7"], [900, 800], [5, 6]);

    /// <summary>The values, by the names that the recorded bytes have. An enumeration has one for each of its values.</summary>
    public static IReadOnlyDictionary<string, object> All { get; } = Values()
        .Select(v => (Name: NameOf(v), Value: v))
        .Append(("BucketRecord.heard", new BucketRecord { Limit = Limit, State = [1, 2, 255], Heard = [Heard] }))
        .Append(("BucketRecord.paged", new BucketRecord { Limit = Limit, State = [1], WholeState = [2], Pages = [3, 4], DroppedPages = [5, 6], Writer = 7, Sequence = 8 }))
        .Append(("MovedBucket.paged", new MovedBucket { Limit = Limit, State = [1], WholeState = [2], Pages = [3, 4], Sequence = 8, WrittenAt = 9 }))
        .Append(("MovedBucket.prefetched", new MovedBucket { Limit = Limit, State = [1], Prefetched = [206, 2] }))
        .Append(("MovedBucket.booked", new MovedBucket { Limit = Limit, State = [1], Booked = [207, 2] }))
        .Append(("BucketRecord.booked", new BucketRecord { Limit = Limit, State = [1], Booked = [207, 2] }))
        .Append(("LossReport.shards", new LossReport(TimeSpan.FromSeconds(90), []).WithShards()))
        .Append(("ShardItem", new ShardItem("per-client", "42", new() { Limit = Limit, State = [3, 0, 254] }, 7, 639_000_000_000_000_001, NeedsGrain: true)))
        .Append(("ShardPage", new ShardPage(5, [new("@redis", "k", null, 7, 639_000_000_000_000_001, NeedsGrain: false)])))
        .Append(("ShardSeal", new ShardSeal(5, 639_000_000_000_000_001)))
        .Append(("SnapshotEntry", Snapshot))
        .Append(("SnapshotRecord", new SnapshotRecord { Entries = [Snapshot], Ended = ["a"], LatestLoss = 5, TakenBy = "b", QueuesStoredUntil = 6 }))
        .Append(("SnapshotRecord with leads", new SnapshotRecord { Leads = new() { ["a"] = -7 } }))
        .Append(("SnapshotPageRecord", new SnapshotPageRecord { Hash = "ab", Bytes = [1, 2, 255] }))
        .Concat(Enum.GetValues<MemoryPhase>().Select(phase => (Name: NameOf(phase), Value: (object)phase)))
        .Append(("ShardList", new ShardList([0], [0, 4095])))
        .Append(("ShardMoves", new ShardMoves(5, [0, 4095], 7)))
        .Append(("RequestNoteWire", Note))
        .Append(("RuleDecisionWire", new RuleDecisionWire(new("a", [1], []), null, "k", Reply)))
        .Append(("DecisionSurrogate", new DecisionSurrogate([], 1, IsAllowed: true, 2, 3, Note, "h", IsRepeated: true)))
        .Append(("ExceptionSurrogate", new ExceptionSurrogate("m", "s", [1L, "v"])))
        .Append(("IdPageRecord", new IdPageRecord { Notes = [1, 2, 255] }))
        .Append(("RuleWire.reset", new RuleWire("a", [], [], 5) { QuotasSince = 3 }))
        .Append(("PastLimitsWire", new PastLimitsWire(Rule, 12, 13)))
        .Append(("MovedBucket.heard", new MovedBucket { Limit = Limit, State = [3, 0, 254], Heard = [Heard], Own = Heard, IsPresumed = true }))
        .ToDictionary(v => v.Name, v => v.Value, StringComparer.Ordinal);

    private static string NameOf(object value) =>
        value is Enum ? $"{value.GetType().Name}.{value}" : value.GetType().Name;

    private static IEnumerable<object> Values() =>
    [
        Reply, Limit, new RuleEditReply(true, RuleSet),
        RuleSet, Rule, new WaitReply(WaitStatus.InLine, Reply),
        new BucketRecord { Limit = Limit, State = [1, 2, 255], RulesVersion = 12 }, new RulesRecord { Rules = RuleSet, Latest = PastVersion },
        Version, PastVersion, new PastRulesWire(Version, [Rule]), new RuleHistoryRecord { First = 20, Items = [PastVersion], Stamp = Stamp },
        Overrides.Overrides[0], Overrides, new OverridePagesWire(13, [Overrides]), new OverrideRecord { Page = Overrides },
        Answered, new AnswerRecord { First = 70, Items = [Answered], Stamp = Stamp }, Change, new AuditPageWire([Change], 700), new AuditRecord { First = 700, Items = [Change], Stamp = Stamp },
        new MovedBucket { Limit = Limit, State = [3, 0, 254], IsPersisted = true, Etag = "7", HasRecord = true, RulesVersion = 12, IsStored = true },
        Counts, new RuleUsageWire("per-client", "S192.0.2.1:11111:12345", Counts), new UsageNodeWire("S192.0.2.1:11111:12345", true),
        new UsageReply(new Guid("0f0e0d0c-0b0a-0908-0706-050403020100"), 638_999_999_999_999_999),
        new UsageWire(639_000_000_000_000_001, [new("n1", true)], [new("per-client", "n1", Counts)]),
        Source, new UsageRowRecord("per-client", -1, Counts),
        new UsageRecord { SinceTicks = 639_000_000_000_000_001, FoldedThrough = 638_999_999_999_999_999, Sources = [Source], Rows = [new("a", 0, Counts)] },
        new SiloTime(639_000_000_000_000_001, 639_000_000_000_000_002),
        Decision, new RefusalsWire([Decision], 12), TopKeys, new TopWire(639_000_000_000_000_001, [TopKeys]),
        new SeriesWire(["per-client"], [[1, 2], [3, 4], [5, 6], [7, 8]], [9, 10], [11, 12]),
        new SiloDetailsWire("1.2.3", 639_000_000_000_000_001, 12, 900, 800, 7, [1, 2], ["us"], [3]),
        new LossReport(TimeSpan.FromSeconds(90), [SiloAddress.New(IPAddress.Parse("192.0.2.1"), 11111, 12345)]),
        OpWire.From(new ReturnOp(Grant)) with { Texts = ["told for the test"] },
        OpReply.Of(new RenewOp(Stamp), 639_000_000_000_000_001, 12) with { Status = BucketStatus.Failed, Texts = ["told"], Error = "told for the test" },
        Heard, Count, new CountPageWire("us", 9_007_199_254_740_993, 3, 7, true, [Count]), new PeerReply(7, 1, 1, "told for the test", true),
        new ChargeWire("us", 9_007_199_254_740_993, 12, 3, 9, true),
        Work, Item, Ended, new LetterPageWire(7, 2, 300, 639_000_000_000_000_001, 639_000_000_000_000_002, [1]),
        new WorkReply { Outcome = WorkOutcome.Full, EnqueuedAtTicks = 639_000_000_000_000_001, DueAtTicks = 639_000_000_000_000_007, RetryAfterTicks = 9, Reason = "full", RulesVersion = 12 },
        new QueueReply
        {
            Outcome = WorkOutcome.Done, Length = 3, Bytes = 400, HeadAgeTicks = 5, HeadId = "job-1", HeadAttempts = 2, HeadError = "busy",
            IsDelivering = true, NextDeliveryTicks = 77, Failed = 1, FailedItems = [Item], Reason = "none", RulesVersion = 12,
        },
        new WorkRecord { Items = [Item], Slots = [639_000_000_000_000_007], Failed = [Item], Ended = [Ended], Stamp = Stamp }, new WorkPageRecord { Items = [Item] },
        new BatchWire
        {
            Owners = ["per-client", "@redis"], OwnerOf = [1, 0], Keys = ["42", "7/8"], Permits = [3, 1],
            InlineCalls = [new() { Limit = Limit, Permits = 3 }], RulesVersion = 12,
        },
        new InlineCallWire { Limit = Limit, Permits = 3, Action = nameof(InlineAction.Drain) },
        new WorkIndexRecord { Queues = ["mail/42", "mail/"], Stamp = Stamp }, new VersionFloorRecord { Version = 12 },
        new QueueClaimRecord { Holder = "blue", IsChallenged = true, Signs = 3 }, new DeclarationWire("0a1b", [Rule]),
        .. Enum.GetValues<WorkOutcome>(), .. Enum.GetValues<BucketStatus>(), .. Enum.GetValues<WaitStatus>(),
    ];
}
