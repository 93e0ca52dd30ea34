using Microsoft.Extensions.Logging;
using Throttle.Core.Budgets;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Regions;

/// <summary>
/// Charges buckets for the permits that other regions have granted. The queue keeps only the latest value of each count, so its size is
/// limited by the number of shared buckets. It retries a bucket that it cannot reach. Use it only on the grain's scheduler.
/// </summary>
internal sealed partial class ChargeQueue(SiloContext context, RegionLog own, TimeProvider time)
{
    /// <summary>The number of waiting buckets at which the region refuses further pages.</summary>
    public static readonly int MaxBuckets = MemoryBudget.FitTable(100_000, bytesEach: 500);

    private const int AtOnce = 64;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Dictionary<(string Rule, string Key), List<ChargeWire>> _due = [];
    private readonly Queue<(string Rule, string Key)> _ready = new();
    private readonly CancellationTokenSource _stopping = new();
    private int _underWay;
    private bool _hasFailed;

    /// <summary>Whether the queue has reached <see cref="MaxBuckets"/>.</summary>
    public bool IsFull => _due.Count >= MaxBuckets;

    /// <summary>Adds a charge for a bucket, which follows soon.</summary>
    public void Add(string rule, string key, ChargeWire charge)
    {
        if (!_due.TryGetValue((rule, key), out var charges))
        {
            _due[(rule, key)] = charges = [];
            _ready.Enqueue((rule, key));
        }

        var place = charges.FindIndex(due => due.Count == charge.Count && string.Equals(due.Region, charge.Region, StringComparison.Ordinal));
        if (place >= 0)
        {
            charges[place] = charges[place].And(charge);
        }
        else
        {
            charges.Add(charge);
        }

        Pump();
    }

    /// <summary>Drops the waiting charges of some buckets, which would bring these back.</summary>
    public void Erase(Func<string, string, bool> isErased)
    {
        foreach (var (_, charges) in _due.Where(due => isErased(due.Key.Rule, due.Key.Key)))
        {
            charges.Clear();
        }
    }

    /// <summary>Stops all charges. The peers repeat the remaining ones to the next activation.</summary>
    public void Stop() => _stopping.Cancel();

    private void Pump()
    {
        while (_underWay < AtOnce && !_stopping.IsCancellationRequested && _ready.TryDequeue(out var place))
        {
            _underWay++;
            ChargeAsync(place).Ignore();
        }
    }

    private async Task ChargeAsync((string Rule, string Key) place)
    {
        var isCharged = await TryChargeAsync(place);
        _underWay--;
        if (!isCharged)
        {
            // The slot is free during the pause, so another bucket can use it.
            Pump();
            await Task.Delay(Pause, time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        if (_due[place].Count > 0)
        {
            _ready.Enqueue(place);
        }
        else
        {
            _due.Remove(place);
        }

        Pump();
    }

    private async Task<bool> TryChargeAsync((string Rule, string Key) place)
    {
        var charges = _due[place].ToArray();
        try
        {
            var missing = await context.Grains.GetGrain<ITokenBucketGrain>(BucketGrainKey.Of(place.Rule, place.Key))
                .ChargeAsync(charges, context.Rules.Current.Version, _stopping.Token);
            own.Note(place.Rule, place.Key, missing ?? 0);
            _hasFailed = false;

            // Charges that arrived during the call remain and follow next. A bucket ignores a charge that it already knows.
            _due[place].RemoveAll(charges.Contains);
            return true;
        }
        catch (Exception e)
        {
            if (!_hasFailed && !_stopping.IsCancellationRequested)
            {
                LogFailed(context.Log, place.Rule, e.GetBaseException().Message);
            }

            _hasFailed = true;
            return false;
        }
    }

    [LoggerMessage(40, LogLevel.Warning, "A bucket of {Rule} could not be charged for permits that other regions have granted: {Reason}. The charge is retried until it succeeds")]
    private static partial void LogFailed(ILogger log, string rule, string reason);
}
