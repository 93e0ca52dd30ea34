using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>
/// Holds all that an attempt needs, so that it can start without a wait: its processor, its place there, and the permit of another rule.
/// It ends with <see cref="RunAsync"/> or <see cref="GiveUpAsync"/>. These run code of the user, and do not throw.
/// </summary>
internal sealed class PreparedAttempt(Rule rule, string key, Func<IProcessorScope> openScope, TimeProvider time)
{
    private IProcessorScope? _scope;
    private IWorkProcessor? _processor;
    private IDisposable? _place;
    private ExceptionDispatchInfo? _fault;

    /// <summary>The permit of the rule that <see cref="Delivery.CountsAgainst"/> names, or null.</summary>
    public AttemptPermit? Permit { get; set; }

    /// <summary>Learns the answers of that rule; null outside of an engine.</summary>
    public DeliveryPace? Pace { get; init; }

    /// <summary>Whether <see cref="EnterAsync"/> has ended since the last <see cref="GiveUpAsync"/>.</summary>
    public bool HasEntered => _processor is not null || _fault is not null;

    /// <summary>Creates the processor, and waits for a place there. A failure becomes the result of the attempt.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    public async ValueTask EnterAsync(CancellationToken cancellationToken)
    {
        try
        {
            _scope = openScope();
            _processor = _scope.Find(rule) ?? throw WorkQueueException.NoProcessor(rule);
            _place = await _processor.EnterAsync(rule, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            _fault = ExceptionDispatchInfo.Capture(e);
        }
    }

    /// <summary>Makes the attempt, in an <see cref="Activity"/> that continues the trace of the work.</summary>
    /// <returns>The result, or null when the process is stopping, which does not count as a failure of the work.</returns>
    public async Task<WorkResult?> RunAsync(WorkItem item, CancellationToken stopping)
    {
        using var span = DeliverySpan.Start(rule.Id, item.Attempts, item.TraceParent);
        WorkResult? result;
        try
        {
            result = await ProcessAsync(item, stopping).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            result = null;
        }
        catch (Exception e)
        {
            result = WorkResult.Retry($"{e.GetType().Name}: {e.Message}") with { Exception = e };
        }

        if (result is { Kind: not WorkResultKind.Done })
        {
            span.SetStatus(ActivityStatusCode.Error);
        }

        if (Permit is not null)
        {
            await Permit.DisposeAsync().ConfigureAwait(false);
        }

        return result;
    }

    /// <summary>Gives everything back without an attempt.</summary>
    public async Task GiveUpAsync()
    {
        await LeaveAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ReturnPermitAsync().ConfigureAwait(false);
    }

    public async Task ReturnPermitAsync()
    {
        if (Permit is { } permit)
        {
            Permit = null;
            await permit.ReturnAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task LeaveAsync()
    {
        var scope = _scope;
        var place = _place;
        _scope = null;
        _place = null;
        _processor = null;
        _fault = null;
        if (scope is not null)
        {
            await using (scope.ConfigureAwait(false))
            {
                place?.Dispose();
            }
        }
    }

    private async ValueTask<WorkResult> ProcessAsync(WorkItem item, CancellationToken stopping)
    {
        var timeout = (rule.Deliver ?? Delivery.Default).TimeoutTicks;
        using var patience = new CancellationTokenSource(Ticks.ToTimeSpan(timeout), time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, stopping);
        try
        {
            _fault?.Throw();
            var work = new Work(item.Id, item.Payload, item.ContentType) { TraceParent = item.TraceParent };
            var delivery = new WorkDelivery(rule, key, work, item.Attempts, Ticks.ToInstant(item.EnqueuedAt));
            return await _processor!.ProcessAsync(delivery, ending.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (patience.IsCancellationRequested && !stopping.IsCancellationRequested)
        {
            return WorkResult.Retry($"It took longer than {Durations.Format(timeout)}.") with { Exception = e };
        }
        finally
        {
            await LeaveAsync().ConfigureAwait(false);
        }
    }
}
