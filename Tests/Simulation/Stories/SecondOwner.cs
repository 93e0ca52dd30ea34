using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Checks;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>
/// Writes scenes in which a silo goes on after the others have declared it dead, and both sides are asked for the same keys. The silo learns of its
/// death within moments, so requests at random times hardly ever meet two owners.
/// </summary>
internal sealed class SecondOwner
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;
    private const long Second = TimeSpan.TicksPerSecond;

    // The other purchases of a story have smaller ids.
    private const int FirstPurchase = 10_000;

    // With several keys, the silo probably owns one.
    private static readonly string[] Keys = ["split-1", "split-2", "split-3", "split-4"];

    private readonly string _silo;
    private readonly string _other;
    private readonly long _at;
    private readonly long _length;

    public SecondOwner(Fate fate)
    {
        var place = (int)fate.Between("former owner", 0, Story.Silos.Length - 1);
        (_silo, _other) = (Story.Silos[place], Story.Silos[(place + 1) % Story.Silos.Length]);
        _at = fate.Between("split at", 6 * Second, Story.FaultsEnd - (25 * Second));
        _length = fate.Between("split length", 15 * Second, 20 * Second);
    }

    /// <summary>The silo stands still. When it goes on, its own callers ask for whole bursts, just after the new owners have granted permits.</summary>
    public IEnumerable<Step> AfterAPause(IEnumerable<Rule> rules)
    {
        yield return new PauseProcess(_at, _silo, _length);
        foreach (var rule in rules)
        {
            foreach (var key in Keys)
            {
                yield return new Ask(_at - (100 * Millisecond), _silo, rule.Id, key, Permits: 1, MaxWait: 0);
                yield return new Ask(_at + _length - (10 * Millisecond), _other, rule.Id, key, Permits: 1, MaxWait: 0);
                yield return new Ask(_at + _length, _silo, rule.Id, key, Numbers.Of(rule.Limit).Burst, MaxWait: 0);
            }
        }
    }

    /// <summary>The silo is cut off, but can write. Both sides spend from the same balances at the time when the others declare it dead.</summary>
    public IEnumerable<Step> DuringACut()
    {
        yield return new CutOffSilo(_at, _silo, _length) { KeepsStorage = true };
        var number = FirstPurchase;
        foreach (var key in Keys)
        {
            yield return new Buy(_at - (100 * Millisecond), _silo, key, number++, Price: 2, Settled: null);
            for (var at = _at + (9 * Second); at < _at + (14 * Second); at += 200 * Millisecond)
            {
                // The first purchase meets the other side's write and fails. The second shows whether the silo goes on with its own state.
                yield return new Buy(at, _silo, key, number++, Price: 2, Settled: null);
                yield return new Buy(at + (10 * Millisecond), _silo, key, number++, Price: 2, Settled: null);
                yield return new Buy(at + (100 * Millisecond), _other, key, number++, Price: 3, Settled: null);
            }
        }
    }
}
