using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Placement;
using Throttle.Client;
using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Rules;

/// <summary>Keeps the cluster's rules. It stores new rules first, and applies them afterwards.</summary>
/// <remarks>
/// Reentrant, because calls of watchers wait here; edits still run one at a time. The grain lives on the silo that called it first, which
/// each silo does at its start. The only silo of a cluster therefore needs no messages.
/// </remarks>
[Reentrant]
[PreferLocalPlacement]
[GrainType("throttle-rules")]
internal sealed partial class RuleGrain(
    IGrainContext grainContext,
    [PersistentState(RuleGrain.StateName, GrainStorage.StoreKey)] IPersistentState<RulesRecord> stored,
    SiloContext context,
    IGrainMover mover,
    RuleRollout rollout,
    RuleFileGate file,
    RuleGate gate,
    ILogger<RuleGrain> log,
    ContactClock? contact = null) : IGrainBase, IRuleGrain, IPurgeGrain, IDeploymentGrain, IErasableGrain,
    IIncomingGrainCallFilter, IDisposable
{
    /// <summary>The name of the record with the current rules.</summary>
    public const string StateName = "rules";

    /// <summary>The author of edits that follow declared rules.</summary>
    public static readonly EditNote DeploymentNote = new("configuration");

    // Orleans logs a warning for calls that take 20 seconds.
    internal static readonly TimeSpan Slice = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan SliceWhileStopping = TimeSpan.FromMilliseconds(100);
    private static readonly RuleSetWire None = new(0, []);
    private readonly SemaphoreSlim _editing = new(1);
    private readonly StoredRuleHistory _history = new(context.Storage, grainContext.GrainId);
    private readonly StoredOverrides _overrides = new(context.Storage, grainContext.GrainId);
    private readonly ChangeClock _changes = new(context.Clock);
    private RuleSetWire _current = None;
    private RuleVersionRecord? _latest;
    private long? _floor;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public IGrainContext GrainContext => grainContext;

    /// <summary>Refuses calls under any other key, because no silo would follow those rules.</summary>
    Task IIncomingGrainCallFilter.Invoke(IIncomingGrainCallContext call) => grainContext.GrainId.Key.ToString() is not IRuleGrain.Key and var key
        ? throw new ArgumentException($"The only rule grain has the key '{IRuleGrain.Key}', not '{ShownText.Of(key!)}'; get it with GetRules(), and call SetAsync(rule).")
        : file.InvokeAsync(call);

    public Task OnActivateAsync(CancellationToken cancellationToken)
    {
        (_current, _latest) = (stored.State.Rules ?? None, stored.State.Latest);
        if (!stored.RecordExists && context.IsStorageAsNewAsHosts)
        {
            _overrides.BeginEmpty();
        }

        return Task.CompletedTask;
    }

    public Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        // Orleans then forwards calls that arrive meanwhile to the new silo, so that callers need not detect the stop first.
        if (reason.ReasonCode == DeactivationReasonCode.ShuttingDown
            && !cancellationToken.IsCancellationRequested
            && context.HasOtherSilos)
        {
            mover.MoveAway(this);
        }

        return Task.CompletedTask;
    }

    public ValueTask<RuleSetWire> GetAsync(CancellationToken cancellationToken = default) => new(_current);

    public async ValueTask<RuleSetWire> OfferAsync(RuleSetWire offered, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(offered);
        if (offered.Version > _current.Version)
        {
            await _editing.WaitAsync(cancellationToken);
            try
            {
                if (offered.Version > _current.Version)
                {
                    // The offered history replaces this one, because the storage may have lost earlier changes.
                    var set = Check(offered.Rules, offered.Version);
                    await PutInForceAsync(offered, set, _current.Version == 0 && offered.Version == 1 ? EditNote.Start : EditNote.Recovery);
                }
            }
            finally
            {
                _editing.Release();
            }
        }

        return _current;
    }

    public ValueTask<RuleEditReply> ReplaceAsync(
        RuleWire[] rules, long? expectedVersion, string author, string? comment, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(rules);
        return EditAsync(version => Check(rules, version), expectedVersion, author, comment, cancellationToken);
    }

    public ValueTask<RuleEditReply> PurgeAsync(string ruleId, long? expectedVersion, string author, string? comment, CancellationToken cancellationToken = default)
    {
        return EditAsync(
            version => (_current with { Version = version - 1 }).ToRuleSet().Purged(ruleId), expectedVersion, author, comment, cancellationToken);
    }

    public async ValueTask<RuleEditReply> DeployAsync(RuleSetWire next, string? comment, CancellationToken cancellationToken = default)
    {
        var note = DeploymentNote with { Comment = comment };
        var reply = await StoreAsync(version => Check(next.Rules, version), next.Version, note, marks: next, cancellationToken);
        await rollout.AwaitAsync(reply.Rules.Version);
        return reply;
    }

    private async ValueTask<RuleEditReply> EditAsync(
        Func<long, RuleSet> next, long? expectedVersion, string author, string? comment, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(author);
        var reply = await StoreAsync(next, expectedVersion, new(author, comment), marks: null, cancellationToken);
        await rollout.AwaitAsync(reply.Rules.Version);
        return reply;
    }

    private async Task<RuleEditReply> StoreAsync(
        Func<long, RuleSet> next, long? expectedVersion, EditNote note, RuleSetWire? marks, CancellationToken cancellationToken)
    {
        await _editing.WaitAsync(cancellationToken);
        try
        {
            if (expectedVersion is { } expected && expected != _current.Version)
            {
                return new(IsConflict: true, _current);
            }

            var set = next(Math.Max(_current.Version, _floor ??= await ReadFloorAsync()) + 1);
            if (gate.FindFaults(set) is [var fault, ..])
            {
                throw new ArgumentException(fault.Message);
            }

            var before = Array.ConvertAll(_current.Rules, rule => rule.ToRule());
            var past = PastLimits.After(_current.Past?.Select(one => one.ToLimits()) ?? [], before, set, _changes.Next());
            var wire = _current.Follow(set) with
            {
                Past = past.IsEmpty ? null : [.. past.Select(PastLimitsWire.From)],
                StoredUntil = LeftRecords.After(_current.StoredUntil, before, set, context.Clock.Now),
                MemorySince = MemorySince.After(_current.MemorySince, before, set, context.Clock.Now),
                Declarations = (marks ?? _current).Declarations,
                Declared = (marks ?? _current).Declared,
            };
            await PutInForceAsync(wire, set, note);
            return new(IsConflict: false, _current);
        }
        finally
        {
            _editing.Release();
        }
    }

    public ValueTask<OverridePagesWire> GetOverridesAsync(long after, CancellationToken cancellationToken = default) => _overrides.GetAsync(after);

    public async ValueTask<OverrideWire?> SetOverrideAsync(string rule, string key, OverrideWire? value, CancellationToken cancellationToken = default)
    {
        var isStored = context.Rules.Current is var set && set.Version == _current.Version && set.IndexOfBuckets(rule) is >= 0 and var index
            && set.Rules[index].IsPersisted();
        var at = _changes.Next();
        var before = await ChangeOverridesAsync(() => _overrides.SetAsync(rule, key, value, isMarked: !isStored, at));
        await rollout.AwaitOverridesAsync(await _overrides.GetVersionAsync());
        return before;
    }

    public async Task EraseAsync(string value, string? attribute, string[][]? formerKeys)
    {
        var customer = new CustomerKeys(context.Rules.Current, value, attribute, new(formerKeys));
        await ChangeOverridesAsync(() => _overrides.ErasePastAsync(customer));
        await rollout.AwaitOverridesAsync(await _overrides.GetVersionAsync());
    }

    public async ValueTask OfferOverridesAsync(OverridePageWire[] pages, CancellationToken cancellationToken = default) =>
        await ChangeOverridesAsync(() => _overrides.OfferAsync(pages));

    public async ValueTask<RuleSetWire?> WatchAsync(long version, long overridesVersion, CancellationToken cancellationToken = default)
    {
        if (await _overrides.GetVersionAsync() == overridesVersion && _current.Version == version)
        {
            await WaitForChangeAsync(cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            cancellationToken.ThrowIfCancellationRequested();
        }

        return _current.Version == version ? null : _current;
    }

    public async ValueTask<RuleVersionWire[]> ListVersionsAsync(long? before, int limit, CancellationToken cancellationToken = default) =>
        await _history.ListAsync(_latest, before, limit);

    public async ValueTask<PastRulesWire?> FindVersionAsync(long version, CancellationToken cancellationToken = default) =>
        await _history.FindAsync(_current, _latest, version);

    public void Dispose()
    {
        _editing.Dispose();
        _history.Dispose();
        _overrides.Dispose();
    }

    private static RuleSet Check(RuleWire[] rules, long version)
    {
        try
        {
            return new RuleSetWire(version, rules).ToRuleSet();
        }
        catch (Exception e) when (e is InvalidRulesException or FormatException)
        {
            throw new ArgumentException(e.Message, nameof(rules));
        }
    }

    private async Task PutInForceAsync(RuleSetWire rules, RuleSet set, EditNote note)
    {
        var before = stored.State;
        try
        {
            if (_latest is not null)
            {
                await _history.KeepAsync(_latest);
            }

            var version = RuleVersionRecord.Of(set, Array.ConvertAll(_current.Rules, rule => rule.ToRule()), Ticks.ToInstant(context.Clock.Now), note);
            stored.State = new() { Rules = rules, Latest = version };
            await stored.WriteStateAsync(CancellationToken.None);
        }
        catch (Exception e)
        {
            // The storage may hold the new rules in spite of the failure. Only a new activation, which reads the record, can tell.
            var failure = Failure.WithNewId(FailureReason.Storage);
            LogUnstored(log, e, rules.Version, failure.Id);
            stored.State = before;
            this.DeactivateOnIdle();
            WakeWatchers();
            throw new InvalidOperationException(failure.ToString());
        }

        (_current, _latest) = (rules, stored.State.Latest);
        LogInForce(log, rules.Version, rules.Rules.Length, note.Author, note.Comment);
        WakeWatchers();
    }

    /// <inheritdoc cref="VersionFloorRecord"/>
    private async Task<long> ReadFloorAsync()
    {
        try
        {
            var store = new RecordStore<VersionFloorRecord>(context.Storage, VersionFloorRecord.StateName, grainContext.GrainId, static (_, _) => false);
            return (await store.ReadAsync())?.Version ?? 0;
        }
        catch (Exception e)
        {
            throw new InvalidOperationException(context.Failures.Tell(FailureReason.Storage, IRuleGrain.Key, e).ToString());
        }
    }

    private async Task<T> ChangeOverridesAsync<T>(Func<Task<T>> change)
    {
        try
        {
            return await change();
        }
        catch (Exception e)
        {
            // If another activation has written the overrides, this one must end.
            this.DeactivateOnIdle();
            throw new InvalidOperationException(context.Failures.Tell(FailureReason.Storage, IRuleGrain.Key, e).ToString());
        }
        finally
        {
            WakeWatchers();
        }
    }

    private async Task WaitForChangeAsync(CancellationToken cancellationToken)
    {
        // A long wait would hold up the stop. Without any, the watchers would call again and again.
        if (context.Draining.IsCancellationRequested)
        {
            await _changed.Task.WaitAsync(SliceWhileStopping, contact?.Time ?? TimeProvider.System, cancellationToken);
            return;
        }

        // Real time, because the time-out of a call is in real time, too.
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, context.Draining);
        await _changed.Task.WaitAsync(Slice, context.RealTime, ending.Token);
    }

    private void WakeWatchers()
    {
        var changed = _changed;
        _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        changed.SetResult();
    }

    [LoggerMessage(1, LogLevel.Information, "Version {Version} of the rules is in force, with {Count} rules. Author: {Author}, comment: {Comment}")]
    private static partial void LogInForce(ILogger log, long version, int count, string author, string? comment);

    [LoggerMessage(2, LogLevel.Error, "Version {Version} of the rules could not be stored (failure {Id}). Read the rules in force before you repeat the edit")]
    private static partial void LogUnstored(ILogger log, Exception reason, long version, string? id);
}
