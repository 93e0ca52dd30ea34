using Microsoft.Extensions.DependencyInjection;
using Orleans.Core;
using Orleans.Runtime.Placement;
using Orleans.Serialization.Invocation;
using Orleans.Storage;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>A grain in the memory of a silo. Calls interleave, because the grains of Throttle are reentrant.</summary>
internal sealed class Activation : IGrainContext, IWorkItemScheduler, IDisposable
{
    private readonly List<GrainCall> _waiting = [];
    private readonly TaskCompletionSource _deactivated = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _ending = new();
    private readonly CancellationTokenSource _starting = new();
    private int _running;
    private bool _isMigrating;
    private SiloAddress? _hint;
    private DeactivationReason? _reason;
    private CancellationToken _patience;

    public Activation(Silo silo, GrainId id)
    {
        (Silo, GrainId, ActivationId) = (silo, id, new(new Guid((int)silo.Cluster.NextNumber(), 0, 0, new byte[8])));
        Address = new() { GrainId = id, SiloAddress = silo.Address, ActivationId = ActivationId, MembershipVersion = MembershipVersion.MinValue };
        LastUsedAt = silo.Cluster.Timeline.Now;
    }

    public Silo Silo { get; }

    public GrainId GrainId { get; }

    public ActivationId ActivationId { get; }

    public object? GrainInstance { get; private set; }

    public bool IsReady { get; private set; }

    /// <summary>The instant of the last call.</summary>
    public long LastUsedAt { get; private set; }

    /// <summary>The instant until which the activation must stay.</summary>
    public long KeptUntil { get; set; }

    /// <summary>Whether no call runs or waits.</summary>
    public bool IsIdle => IsReady && _running == 0 && _waiting.Count == 0;

    /// <summary>Cancelled when the timers of the grain end.</summary>
    public CancellationToken Ending => _ending.Token;

    public IServiceProvider ActivationServices => Silo.Services;

    public IWorkItemScheduler Scheduler => this;

    public Task Deactivated => _deactivated.Task;

    public GrainReference GrainReference => throw new NotSupportedException();

    /// <summary>The version of the members is the one that the directory knew at the registration, if there was one.</summary>
    public GrainAddress Address { get; set; }

    public IGrainLifecycle ObservableLifecycle => throw new NotSupportedException();

    /// <summary>Creates the grain, and lets it start.</summary>
    /// <param name="moved">The values that it brings from another silo; null for none.</param>
    public async Task StartAsync(MovedValues? moved)
    {
        try
        {
            GrainInstance = await CreateAsync();
            if (moved is not null)
            {
                (GrainInstance as IGrainMigrationParticipant)?.OnRehydrate(moved);
            }

            await ((IGrainBase)GrainInstance).OnActivateAsync(_starting.Token);
        }
        catch (Exception e)
        {
            Silo.Forget(this);
            _waiting.ForEach(call => Silo.Cluster.Router.Answer(Silo, call, Response.FromException(e)));
            _deactivated.TrySetResult();
            return;
        }

        // Orleans does not tell a grain of an end during its start.
        if (_reason is not null)
        {
            Finish(isMoved: false);
            return;
        }

        IsReady = true;

        // If one of these calls ends the activation, the others go to the next one.
        while (_reason is null && _waiting is [var next, ..])
        {
            _waiting.RemoveAt(0);
            Receive(next);
        }

        await EndIfIdleAsync();
    }

    /// <summary>Runs a call, or lets it wait while the activation starts or ends.</summary>
    public void Receive(GrainCall call)
    {
        LastUsedAt = Silo.Cluster.Timeline.Now;
        if (IsReady && _reason is null)
        {
            _running++;
            _ = Silo.Cluster.Timeline.WatchAsync(RunAsync(call));
        }
        else
        {
            _waiting.Add(call);
        }
    }

    public void Deactivate(DeactivationReason deactivationReason, CancellationToken cancellationToken = default)
    {
        if (_reason is null)
        {
            (_reason, _patience) = (deactivationReason, cancellationToken);
            _starting.Cancel();
            _ = Silo.Cluster.Timeline.WatchAsync(EndIfIdleAsync());
        }
    }

    public void Migrate(Dictionary<string, object>? requestContext, CancellationToken cancellationToken = default)
    {
        _isMigrating = true;
        _hint = requestContext?.GetValueOrDefault(IPlacementDirector.PlacementHintKey) as SiloAddress;
        Deactivate(new(DeactivationReasonCode.Migrating, "Migration was requested."), cancellationToken);
    }

    public void QueueAction(Action action) => Silo.After(Silo.Cluster.HasLatency ? 1 : 0, $"runs an action of {GrainId.Key}", action);

    public void QueueAction(Action<object> action, object state) => QueueAction(() => action(state));

    public void QueueTask(Task task) => QueueAction(() => task.RunSynchronously(TaskScheduler.Default));

    public object? GetTarget() => GrainInstance;

    public object? GetComponent(Type componentType) => componentType.IsInstanceOfType(GrainInstance) ? GrainInstance : null;

    public void SetComponent<TComponent>(TComponent? value)
        where TComponent : class => throw new NotSupportedException();

    public void ReceiveMessage(object message) => throw new NotSupportedException();

    public void Activate(Dictionary<string, object>? requestContext, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public void Rehydrate(IRehydrationContext context) => throw new NotSupportedException();

    public bool Equals(IGrainContext? other) => ReferenceEquals(this, other);

    public void Dispose()
    {
        _ending.Dispose();
        _starting.Dispose();
    }

    private async Task RunAsync(GrainCall call)
    {
        call.Running = (IInvokable)Wire.Read<object>(call.Request);
        call.Running.SetTarget(this);
        var response = await call.Running.Invoke();
        Silo.Cluster.Router.Answer(Silo, call, response);
        _running--;
        await EndIfIdleAsync();
    }

    /// <summary>Creates the grain with its services, as Orleans does. A stored state is read first.</summary>
    private async Task<object> CreateAsync()
    {
        var constructor = Wire.GrainClasses[GrainId.Type].GetConstructors()[0];
        var arguments = new List<object?>();
        foreach (var parameter in constructor.GetParameters())
        {
            if (parameter.ParameterType == typeof(IGrainContext))
            {
                arguments.Add(this);
            }
            else if (parameter.GetCustomAttributes(typeof(PersistentStateAttribute), inherit: false) is [PersistentStateAttribute stored])
            {
                var state = (IStorage)Activator.CreateInstance(
                    typeof(StoredState<>).MakeGenericType(parameter.ParameterType.GenericTypeArguments),
                    Silo.Services.GetRequiredKeyedService<IGrainStorage>(stored.StorageName),
                    stored.StateName,
                    GrainId)!;
                await state.ReadStateAsync();
                arguments.Add(state);
            }
            else
            {
                arguments.Add(Silo.Services.GetRequiredService(parameter.ParameterType));
            }
        }

        Silo.Creating = this;
        return constructor.Invoke([.. arguments]);
    }

    /// <summary>Ends the activation once its last call has ended. Calls that have arrived meanwhile go to the next activation.</summary>
    private async Task EndIfIdleAsync()
    {
        if (!IsReady || _running > 0 || _reason is not { } reason)
        {
            return;
        }

        IsReady = false;
        await _ending.CancelAsync();
        var isMoved = false;
        try
        {
            await ((IGrainBase)GrainInstance!).OnDeactivateAsync(reason, _patience).WaitAsync(_patience);
            isMoved = _isMigrating && !_patience.IsCancellationRequested && await Silo.MoveAsync(this, _hint);
        }
        catch (Exception e)
        {
            Silo.Cluster.Timeline.Note($"{Silo}: {GrainId.Key} ends with {e.GetType().Name}");
        }

        // A stop that runs out of time ends its remaining grains as a crash does.
        if (!isMoved && _patience.IsCancellationRequested)
        {
            Silo.Cluster.LoseInCrash(GrainId);
        }

        Finish(isMoved);
    }

    private void Finish(bool isMoved)
    {
        Silo.Forget(this, isMoved);
        (GrainInstance as IDisposable)?.Dispose();
        _deactivated.TrySetResult();
        foreach (var call in _waiting)
        {
            call.Forwards++;
            Silo.Cluster.Router.SendFrom(Silo, call);
        }
    }
}
