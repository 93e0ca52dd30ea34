using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.RuleFiles;

/// <summary>The manual's rules for an API that allows 10 calls in any second.</summary>
public sealed class OutgoingRecipeTests
{
    [Fact]
    public async Task Recipe_WithTheDocumentedJitter_NeverExceedsTheApisNumber()
    {
        var yaml = Document.Read("docs/outgoing-calls.md").Split("```yaml\n")[1].Split("```")[0];
        var options = new LocalThrottleOptions { TimeProvider = new VirtualTimeProvider(new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero)) };
        await using var throttle = new LocalThrottle(new LocalRules(RuleFileReader.Read(yaml)), options);
        var delays = new List<TimeSpan>();

        for (var call = 0; call < 50; call++)
        {
            var decision = await throttle.ReserveAsync(new([("host", "api.example.com")], MaxWait: TimeSpan.FromSeconds(30)));
            delays.Add(decision.ThrowIfRefused().Delay);
        }

        // At worst, a call is late by the whole margin, and the tenth call after it is not.
        var shortest = delays.Zip(delays.Skip(10), (early, late) => late - early).Min();
        Assert.Equal(TimeSpan.FromSeconds(1), shortest - TimeSpan.FromMilliseconds(250));
    }
}
