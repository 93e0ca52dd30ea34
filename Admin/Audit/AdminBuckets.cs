using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Server.Audit;

/// <summary>
/// Changes buckets for administrators, and records each change. Every protocol uses this class, so that no change is left out. For the same
/// reason a change cannot be cancelled. The values of a change with a receipt are exact. Other values are read separately: if the bucket is in use,
/// other callers may have changed it in between.
/// </summary>
/// <param name="throttle">The buckets.</param>
/// <param name="rules">The rules of the buckets.</param>
/// <param name="trail">Records the changes.</param>
/// <param name="clock">The clock of the buckets.</param>
internal sealed partial class AdminBuckets(IThrottle throttle, IRules rules, AuditTrail trail, TimeProvider clock) : IDisposable
{
    // A call can reach its bucket after its caller has given up. These checks span two minutes, and no message lives that long.
    private const int ReceiptChecks = 7;

    /// <summary>Makes a bucket new. With an id, a repeat changes nothing.</summary>
    /// <returns>Null if there is no such rule.</returns>
    /// <exception cref="FailureException">The bucket gave no answer.</exception>
    public async ValueTask<(bool WasUsed, bool IsRepeated)?> ResetAsync(EditNote note, string rule, string key, string? id)
    {
        var before = await LevelAsync(rule, key).ConfigureAwait(false);
        (bool WasUsed, bool IsRepeated)? result = id is not null ? await RunAsync(rule, key, new ResetOnceOp(id)).ConfigureAwait(false)
            : await RunAsync(rule, key, new ResetOp()).ConfigureAwait(false) is { } wasUsed ? (wasUsed, false)
            : null;
        if (result is { IsRepeated: var isRepeated })
        {
            var entry = EntryOf(note, AuditActions.Reset, rule, key, id);
            entry = isRepeated ? entry : entry with { Before = before, After = await LevelAsync(rule, key).ConfigureAwait(false) };
            await trail.RecordAsync(entry, isRepeated).ConfigureAwait(false);
        }

        return result;
    }

    /// <summary>Credits or debits a balance.</summary>
    /// <returns>Null if there is no such rule.</returns>
    /// <exception cref="ArgumentException">The rule has no such plan.</exception>
    /// <exception cref="FailureException">The bucket gave no answer.</exception>
    public async ValueTask<CreditResult?> TransferAsync(EditNote note, string rule, string key, Transfer transfer)
    {
        key = rules.Current.ConcealKey(rule, key);
        CreditResult? result;
        try
        {
            result = await RunAsync(rule, key, transfer.ToOp()).ConfigureAwait(false);
        }
        catch (FailureException e) when (e.Failure.IsOutcomeUnknown)
        {
            ResolveLater(transfer.Action, rule, key, new(transfer.Id), found =>
                found.After - found.Before == transfer.Amount ? RecordAsync(note, rule, key, transfer, found, isRepeat: true) : default);
            throw;
        }

        if (result is { Outcome: CreditOutcome.Added or CreditOutcome.Repeated, Receipt: { } receipt })
        {
            await RecordAsync(note, rule, key, transfer, receipt, result.Value.Outcome == CreditOutcome.Repeated).ConfigureAwait(false);
        }
        else if (result is { Outcome: CreditOutcome.Added, Balance: var balance })
        {
            // An application's own implementation of the limiter gives no receipt.
            await trail.RecordAsync(note, transfer.Action, rule, key, Text(balance - transfer.Amount), Text(balance)).ConfigureAwait(false);
        }

        return result;
    }

    /// <summary>Sets the factor of an adaptive bucket.</summary>
    /// <returns>The factor that is in force afterwards; null if there is no such rule.</returns>
    /// <exception cref="FactorNotSettableException">The rule does not allow this.</exception>
    public async ValueTask<Factor?> SetFactorAsync(EditNote note, string rule, string key, Factor factor)
    {
        key = rules.Current.ConcealKey(rule, key);
        var before = (await throttle.RunAsync(rule, key, new FactorOp(null)).ConfigureAwait(false))?.Value;
        var after = await throttle.SetFactorAsync(rule, key, factor).ConfigureAwait(false);
        if (after is not null)
        {
            await trail.RecordAsync(note, AuditActions.SetFactor, rule, key, before?.ToString(), after.ToString()).ConfigureAwait(false);
        }

        return after;
    }

    public void Dispose() => _recorded.Dispose();

    private static string? LevelOf(RuleDecision bucket) => bucket.Error is null ? Text(bucket.Limiter.Remaining) : null;

    private static AuditEntry With(AuditEntry entry, Receipt receipt) =>
        entry with { At = Ticks.ToInstant(receipt.At), Before = Text(receipt.Before), After = Text(receipt.After) };

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Looks for the receipt of a change without an answer, so that it is recorded even if its caller never repeats it.</summary>
    private void ResolveLater(string action, string rule, string key, FindReceiptOp find, Func<Receipt, ValueTask> record)
    {
        var checks = 0;
        trail.ResolveLater((action, find.Id, rule, key), async () =>
        {
            var answer = await throttle.RunAsync(rule, key, find).ConfigureAwait(false);
            if (answer?.Value is not { } receipt)
            {
                return answer is { Error: null } && ++checks == ReceiptChecks;
            }

            await record(receipt).ConfigureAwait(false);
            return true;
        });
    }

    private ValueTask RecordAsync(EditNote note, string rule, string key, Transfer transfer, Receipt receipt, bool isRepeat)
    {
        var entry = EntryOf(note, transfer.Action, rule, key, $"{Text(receipt.At)} {transfer.Id}");
        return trail.RecordAsync(With(entry, receipt), isRepeat);
    }

    /// <summary>Returns an entry without values. All calls with one id for one bucket give it the same identity, however they spell the key.</summary>
    private AuditEntry EntryOf(EditNote note, string action, string rule, string key, string? id)
    {
        var known = RuleOf(rule);
        key = known?.NormalizeKey(key) ?? key;
        return new(clock.GetUtcNow(), note.Author, action, rule, key, null, null, note.Comment)
        {
            Identity = id is null ? Guid.NewGuid() : new(SHA256.HashData(Encoding.UTF8.GetBytes(BucketKey.Of(action, known?.BucketsId ?? rule, key, id))).AsSpan(0, 16)),
        };
    }

    private Rule? RuleOf(string id) => rules.Current is var set && set.IndexOf(id) is >= 0 and var index ? set.Rules[index] : null;

    private async ValueTask<TResult?> RunAsync<TResult>(string rule, string key, IBucketOp<TResult> op)
        where TResult : struct => await throttle.RunAsync(rule, key, op).ConfigureAwait(false) is not { } answer ? null
            : answer.Error is { } failure ? throw new FailureException(failure)
            : answer.Value;

    private async ValueTask<string?> LevelAsync(string rule, string key) =>
        await throttle.InspectAsync(rule, key).ConfigureAwait(false) is { } bucket ? LevelOf(bucket) : null;
}
