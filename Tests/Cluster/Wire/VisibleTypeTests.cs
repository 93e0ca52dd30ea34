using System.ComponentModel;
using System.Reflection;
using Throttle.Core;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Wire;

/// <summary>Completion offers only the types that applications name. Other public types have <see cref="EditorBrowsableState.Never"/>.</summary>
public sealed class VisibleTypeTests
{
    private const string OfCore = """
        AdaptiveMode AdaptiveNumbers Attributes Bandwidth BlockSpec BucketKey CalendarUnit CallPermit ConcurrencySpec Condition Cost CreditOp
        CreditOutcome CreditsSpec DebitOp DeadLetter Decision DelegatingThrottle Delivery Durability EditNote Factor FailureException FailureReason
        FairShareSpec FakeThrottle FixedWindowSpec GcraSpec Hold HoldExtensions IInlineLimits IRules IThrottle IUsage IWorkProcessor IWorkQueues
        InlineAction InlineCall InvalidRequestsException InvalidRulesException KeyOverride LeakyBucketSpec LimitBy LimiterSpec LocalRule LocalRules
        LocalThrottle LocalThrottleOptions LocalWorkQueues OnChange OnError OnExpiry Pacer PaymentRefusedException PermitExtensions PermitLease
        PermitOutcome Plan Plans Prefetch QueueSpec Rate RegionCounts RequestId ResetOp Rule RuleDecision RuleMode RuleSet
        RuleVersionConflictException SlidingLogSpec SlidingWindowSpec SpacingSpec StartOutcome StreamExtensions ThrottleExtensions
        ThrottleRefusedException ThrottleRequest TokenBucketSpec UnknownRuleException UnlimitedSpec UnmatchedRequests VirtualTimeProvider
        WindowAnchor Work WorkAnswerStatus WorkDelivery WorkFailure WorkFailureKind WorkQueueException WorkResult WorkStatus
        """;

    private const string OfGrains = """
        BucketReply BucketStatus GrainFactoryExtensions IBucketGrain ILeakyBucketGrain IRuleGrain ITokenBucketGrain QueueReply WorkOutcome WorkReply
        ThrottleBucketExtensions
        """;

    [Fact]
    public void Core_ShowsOnlyTheListedTypes() => Check(typeof(IThrottle).Assembly, OfCore);

    [Fact]
    public void GrainInterfaces_ShowOnlyTheListedTypes() => Check(typeof(IBucketGrain).Assembly, OfGrains);

    private static void Check(Assembly assembly, string listed)
    {
        var differing = assembly.GetExportedTypes()
            .Where(type => !type.IsNested && type.Namespace?.StartsWith("OrleansCodeGen", StringComparison.Ordinal) == false)
            .Where(type => type.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State != EditorBrowsableState.Never)
            .Select(type => type.Name.Split('`')[0]).ToHashSet(StringComparer.Ordinal);
        differing.SymmetricExceptWith(listed.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries));

        Assert.True(differing.Count == 0, $"Each public type must be either listed here or hidden: {string.Join(", ", differing)}.");
    }
}
