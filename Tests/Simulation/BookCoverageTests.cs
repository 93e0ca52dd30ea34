using System.Reflection;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Buckets;
using Throttle.Core.Rules;
using Throttle.Server.Audit;
using Throttle.Testing.Book;

namespace Throttle.Tests.Simulation;

public sealed class BookCoverageTests
{
    private static readonly string[] ChangeNoPermits =
    [
        "FactorOp", "FindReceiptOp", "HoldersOp", "MissingOp", "PeekOp", "StandingOp", "AdminBuckets.Dispose", "AdminBuckets.SetFactorAsync",
        "IThrottle.CheckHealthAsync", "IThrottle.InspectAsync", "IThrottle.PeekAsync", "PauseOp", "IThrottle.PauseAsync",
        "KeepRequestOp",
    ];

    /// <summary>Leases, spacing, prefetch, inline limits and regions have no account. The stories check their bounds.</summary>
    private static readonly string[] HaveNoAccount =
        ["RenewOp", "IThrottle.EndLeaseAsync", "IThrottle.RenewLeaseAsync", "StartOp", "ReportStartedOp", "PrefetchOp", "InlineOp", "ChargeOp", "ReleaseSlotsOp"];

    /// <summary>A new operation needs a step that names it in its attribute <c>Takes</c>, or a place in one of the lists above.</summary>
    [Fact]
    public void Operations_ThatChangePermits_HaveAStepInTheBook()
    {
        var onBuckets = typeof(IBucketOp<>).Assembly.GetTypes()
            .Where(type => !type.IsNested && type.GetInterface(typeof(IBucketOp<>).Name) is not null).Select(type => type.Name);
        var methods = new[] { typeof(IThrottle), typeof(IRules), typeof(IErasure), typeof(AdminBuckets) }.SelectMany(type => type
            .GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
            .Where(method => !method.IsSpecialName).Select(method => $"{type.Name}.{method.Name}"));

        Assert.Equal(
            onBuckets.Union(methods).Order(StringComparer.Ordinal),
            BookSequence.Operations.Concat(ChangeNoPermits).Concat(HaveNoAccount).Order(StringComparer.Ordinal));
    }
}
