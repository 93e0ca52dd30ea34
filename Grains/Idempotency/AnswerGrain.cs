using Orleans.Storage;
using Throttle.Core.Failures;
using Throttle.Core.Idempotency;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Idempotency;

/// <summary>Keeps answers, so that the repeat of a call may reach any silo.</summary>
[GrainType("throttle-answers")]
internal sealed class AnswerGrain : IGrainBase, IAnswerGrain, IErasableGrain, IDisposable
{
    private const int RecordSize = 10;
    private readonly SiloContext _context;
    private readonly AnswerTable _table;
    private readonly StoredLog<AnswerRecord, StoredAnswerWire>? _log;
    private bool _isLoaded;

    public AnswerGrain(IGrainContext grainContext, SiloContext context)
    {
        var isForEdits = grainContext.GrainId.Key.ToString() == IAnswerGrain.Edits;
        (GrainContext, _context, _table) = (grainContext, context, new(isForEdits));
        _log = isForEdits ? new(context.Storage, grainContext.GrainId, "answers", RecordSize, (AnswerTable.MaxEdits / RecordSize) + 1) : null;
    }

    public IGrainContext GrainContext { get; }

    public async ValueTask<StoredAnswerWire?> BeginAsync(StoredAnswerWire call)
    {
        if (_log is not null && !_isLoaded)
        {
            await UseStorageAsync(LoadAsync(_log));
        }

        _context.Runtime.DelayDeactivation(GrainContext, _table.Lifetime);
        return _table.Begin(call.ToAnswer()) is { } earlier ? StoredAnswerWire.From(earlier) : null;
    }

    public async ValueTask EndAsync(StoredAnswerWire call)
    {
        _table.End(call.ToAnswer());
        if (_log is not null && call.Answer is not null)
        {
            _log.Add(call);
            await UseStorageAsync(_log.SaveAsync());
        }
    }

    public Task EraseAsync(string value, string? attribute, string[][]? formerKeys)
    {
        var customer = new CustomerKeys(_context.Rules.Current, value, attribute, new(formerKeys));
        _table.Erase(customer);
        return _log is null ? Task.CompletedTask : UseStorageAsync(_log.RewriteAsync(call => StoredAnswerWire.From(call.ToAnswer().Without(customer))));
    }

    public void Dispose() => _log?.Dispose();

    private async Task LoadAsync(StoredLog<AnswerRecord, StoredAnswerWire> log)
    {
        var (stored, _) = await log.ReadAsync(null, AnswerTable.MaxEdits);
        stored.Reverse();
        stored.ForEach(call => _table.End(call.ToAnswer()));
        _isLoaded = true;
    }

    private async Task UseStorageAsync(Task use)
    {
        try
        {
            await use;
        }
        catch (Exception e)
        {
            if (e is InconsistentStateException)
            {
                this.DeactivateOnIdle();
            }

            throw new InvalidOperationException(_context.Failures.Tell(FailureReason.Storage, "The answers to edits", e).ToString());
        }
    }
}
