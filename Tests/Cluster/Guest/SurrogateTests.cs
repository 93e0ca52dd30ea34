using System.Collections;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Core.Streams;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>Decisions and exceptions that leave the application's grains.</summary>
public sealed class SurrogateTests(KitCluster cluster) : IClassFixture<KitCluster>
{
    [Theory]
    [InlineData(null)]
    [InlineData("order-1")]
    public async Task Decision_FromAGrain_CanBeReturnedByTheCaller(string? id)
    {
        await cluster.Client.GetRules().SetAsync(LimitBy.TokenBucket("api", 5, "1/h", "user"));

        var decision = await cluster.Client.GetGrain<IShopGrain>(1).DecideAsync("api", id);

        Assert.Equal(("allowed by 'api', 4 of 5 left", id is null), (decision.ToString(), decision.Hold is null));
        Assert.True(await cluster.Throttle.ReturnAsync(decision));
        Assert.Equal(5, (await cluster.Client.GetTokenBucket("api", "shop").GetStateAsync()).Remaining);
    }

    [Fact]
    public async Task Exception_ThrownInAGrain_ReachesTheCallerWithItsStackTrace()
    {
        var thrown = await Assert.ThrowsAsync<UnknownRuleException>(() => cluster.Client.GetGrain<IShopGrain>(1).DecideAsync("apo"));

        Assert.Equal("apo", thrown.RuleId);
        Assert.Contains("ShopGrain.DecideAsync", thrown.StackTrace, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Decisions_OfEveryKind_KeepAllProperties()
    {
        using var throttle = new LocalThrottle(
            LimitBy.TokenBucket("a", 2, "1/h", "user") with { Mode = RuleMode.Shadow },
            LimitBy.Concurrency("b", 3, "1h", "user"),
            LimitBy.TokenBucket("c", 1, "1/h", "ip"),
            LimitBy.Credits("d", 5, 1, "account"),
            LimitBy.Unlimited("e", "friend"),
            LimitBy.Block("f", "Go away") with { Match = [Condition.Present("foe")] });
        foreach (var name in new[] { "user", "ip", "account", "friend", "foe", "nothing" })
        {
            ThrottleRequest plain = new([(name, "1")]), once = plain with { Id = new("x") };
            foreach (var request in new[] { once, once, plain, plain with { MaxWait = TimeSpan.FromDays(1) }, plain with { Cost = 9 } })
            {
                AssertSurvives(await throttle.ReserveAsync(request));
            }
        }

        Assert.All([Decision.Allowed(), Decision.Refused(TimeSpan.FromSeconds(3)), Decision.Failed(isAllowed: true), Decision.Failed(isAllowed: false)], AssertSurvives);
    }

    [Fact]
    public void Exceptions_AllOfCore_KeepTypeMessageAndProperties()
    {
        var refusal = Decision.Refused(TimeSpan.FromSeconds(3));
        Exception[] samples =
        [
            new FactorNotSettableException("No."),
            new FailureException(Failure.WithNewId(FailureReason.Storage)),
            new InvalidRequestsException([new(1, new ArgumentException("No.")), new(3, new UnknownRuleException("No.", "a"))]),
            new InvalidRulesException([new("rules[0]", "No.", 7)]),
            new PaymentRefusedException("No."),
            new PaymentRefusedException("No.", refusal),
            new RegionException("No.") { IsPassing = true },
            new RuleVersionConflictException(3, 4),
            new ThrottleRefusedException(refusal),
            new UnknownRuleException("No.", "a"),
            WorkQueueException.NoProcessor("a"),
        ];

        Assert.All(samples, AssertSurvives);
        Assert.Empty(typeof(IThrottle).Assembly.ExportedTypes.Where(typeof(Exception).IsAssignableFrom).Except(samples.Select(sample => sample.GetType())));
    }

    private static object?[] PropertiesOf(object value) =>
    [
        value.GetType(),
        .. value.GetType().GetProperties().Select(property => property.GetValue(value)).Select(each => each switch
        {
            Decision or RuleSet => $"{each}",
            IEnumerable<RequestFault> faults => string.Join(", ", faults.Select(fault => $"{fault.Error.GetType()} {fault}")),
            IEnumerable items and not string => items.Cast<object>().ToArray(),
            _ => each,
        }),
    ];

    private void AssertSurvives<T>(T value)
        where T : class
    {
        var (serializer, copier) = (cluster.Client.ServiceProvider.GetRequiredService<Serializer>(), cluster.Client.ServiceProvider.GetRequiredService<DeepCopier>());
        Assert.Equal(PropertiesOf(value), PropertiesOf(serializer.Deserialize<T>(serializer.SerializeToArray(value))!));
        Assert.Equal(PropertiesOf(value), PropertiesOf(copier.Copy(value)!));
    }
}
