using System.ComponentModel;
using System.Reflection;
using System.Text.Json;
using Throttle.Core;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Wire;

/// <summary>Completion offers only the types that applications name. Other public types have <see cref="EditorBrowsableState.Never"/>.</summary>
public sealed class VisibleTypeTests
{
    private const string OfCore = """
        AdaptiveMode AdaptiveNumbers AdaptiveRow Answer Attributes Bandwidth BlockSpec BucketKey BucketPage CalendarUnit
        CallPermit CertificateFiles ConcurrencySpec Condition ConditionKind Cost CostTerm CreditOp CreditOutcome
        CreditResult CreditsSpec DeadLetter DebitOp Decision DelegatingThrottle Delivery Durability EditNote Factor
        Failure FailureException FailureReason FairShareSpec FakeThrottle FixedWindowSpec GcraSpec Grant Hold
        HoldExtensions IBucketList IBucketOp ICallSpacing IInlineLimits IRecentDecisions IRules IThrottle IUsage IWorkProcessor
        IWorkQueues IgnoredSpelling InlineAction InlineCall InvalidRequestsException InvalidRulesException KeyOverride
        KeyOverrides KeyPart LeakyBucketSpec LimitBy LimiterDecision LimiterSpec LocalRule LocalRules LocalThrottle
        LocalThrottleOptions LocalWorkQueues MemberWeight NodeReports OnChange OnError OnExpiry Pacer PastRules
        PaymentRefusedException PermitExtensions PermitLease PermitOutcome Plan Plans Prefetch QueueSpec Quota Rate
        RefusalReport RegionCounts RequestFault RequestId ResetOp Rule RuleDecision RuleExplanation RuleFault
        RuleHistory RuleMode RuleSeries RuleSet RuleVersion RuleVersionConflictException SeenDecision SeriesQuery
        SeriesReport SettledRule Settlement SlidingLogSpec SlidingWindowSpec SpacingSpec StartDecision StartOutcome
        StreamExtensions ThrottleExtensions ThrottleRefusedException ThrottleRequest ThrottledStream TokenBucketSpec
        TopKey TopKeys TopReport UnknownRuleException UnlimitedSpec UnmatchedRequests UsageCounts UsageNode UsageOutcome UsageReport
        UsageRow ValueList VirtualTimeProvider WindowAnchor Work WorkAnswer WorkAnswerStatus WorkDelivery WorkEdit
        WorkFailure WorkFailureKind WorkItem WorkQueueException WorkQueueFault WorkReceipt WorkResult WorkResultKind
        WorkStatus
        """;

    private const string OfGrains = """
        BucketReply BucketStatus GrainFactoryExtensions IBucketGrain ILeakyBucketGrain IRuleGrain ITokenBucketGrain QueueReply WorkOutcome WorkReply
        ThrottleBucketExtensions
        """;

    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    // This suite does not reference Aspire's large packages, so it checks the sources of this one.
    private const string Aspire = "Aspire.Hosting";

    /// <summary>The folders of the packages in the API reference.</summary>
    public static TheoryData<string> Packages()
    {
        var site = JsonElement.Parse(File.ReadAllText(Path.Combine(Repository.Root, "docs", "site", "docfx.json")));
        var projects = site.GetProperty("metadata")[0].GetProperty("src")[0].GetProperty("files").EnumerateArray();
        return [.. projects.Select(project => project.GetString()!.Split('/')[0]).Where(folder => folder != Aspire)];
    }

    /// <summary>The API reference has no page for a hidden type. Show the type, or hide the member.</summary>
    [Theory]
    [MemberData(nameof(Packages))]
    public void Members_ThatAreVisible_UseOnlyVisibleTypes(string folder)
    {
        var types = Assembly.Load($"Throttle.{folder}").GetExportedTypes().Where(IsVisible).ToList();
        var faults = from type in types
                     from member in type.GetMembers(Declared).Where(IsVisible)
                     from used in SignatureOf(member).SelectMany(PartsOf)
                     where !IsVisible(used)
                     select $"{type.Name}.{member.Name} uses the hidden type {used.Name}.";

        Assert.NotEmpty(types);
        Assert.False(faults.Any(), string.Join('\n', faults.Distinct(StringComparer.Ordinal)));
    }

    [Fact]
    public void AspirePackage_HidesNothingAndUsesNoOtherProject()
    {
        var files = Directory.GetFiles(Path.Combine(Repository.Root, Aspire), "*.cs*");

        Assert.NotEmpty(files);
        Assert.All(files, file => Assert.DoesNotMatch("EditorBrowsable|ProjectReference", File.ReadAllText(file)));
    }

    [Fact]
    public void Core_ShowsOnlyTheListedTypes() => Check(typeof(IThrottle).Assembly, OfCore);

    [Fact]
    public void GrainInterfaces_ShowOnlyTheListedTypes() => Check(typeof(IBucketGrain).Assembly, OfGrains);

    private static void Check(Assembly assembly, string listed)
    {
        var differing = assembly.GetExportedTypes()
            .Where(type => !type.IsNested && IsVisible(type))
            .Select(type => type.Name.Split('`')[0]).ToHashSet(StringComparer.Ordinal);
        differing.SymmetricExceptWith(listed.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries));

        Assert.True(differing.Count == 0, $"Each public type must be either listed here or hidden: {string.Join(", ", differing)}.");
    }

    private static bool IsVisible(MemberInfo member)
    {
        if (member is Type { Namespace: { } name } && name.StartsWith("OrleansCodeGen", StringComparison.Ordinal))
        {
            return false;
        }

        if (member.DeclaringType is { } outer && !IsVisible(outer))
        {
            return false;
        }

        return member.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State != EditorBrowsableState.Never;
    }

    /// <summary>Returns the result and parameter types of a member that applications can use.</summary>
    private static IEnumerable<Type> SignatureOf(MemberInfo member) => member switch
    {
        FieldInfo field when field.IsPublic || field.IsFamily => [field.FieldType],
        PropertyInfo property => property.GetAccessors(nonPublic: true).SelectMany(TypesOf),
        EventInfo handlers => TypesOf(handlers.AddMethod!),

        // An accessor is as visible as its property or event.
        MethodInfo { IsSpecialName: true } accessor when !accessor.Name.StartsWith("op_", StringComparison.Ordinal) => [],
        MethodBase method => TypesOf(method),
        _ => [],
    };

    private static IEnumerable<Type> TypesOf(MethodBase method)
    {
        if (!method.IsPublic && !method.IsFamily && !method.IsFamilyOrAssembly)
        {
            return [];
        }

        var parameters = method.GetParameters().Select(parameter => parameter.ParameterType);
        return method is MethodInfo { ReturnType: { } result } ? parameters.Append(result) : parameters;
    }

    private static IEnumerable<Type> PartsOf(Type type) =>
        type.GetElementType() is { } element ? PartsOf(element) : type.GenericTypeArguments.SelectMany(PartsOf).Append(type);
}
