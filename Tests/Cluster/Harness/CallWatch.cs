using System.Collections.Concurrent;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>
/// Sees every call between clients and grains, so that a test can tell when nothing is on its way any more: a call has then been
/// answered, or its grain holds it until something happens.
/// </summary>
public sealed class CallWatch : IOutgoingGrainCallFilter, IIncomingGrainCallFilter
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, int> _sentByMethod = [];
    private readonly ConcurrentDictionary<string, int> _arrivedByMethod = [];
    private readonly ChangeSignal _arrived = new();
    private readonly HashSet<HeldWait> _held = [];
    private int _sent;
    private int _toGrains;
    private int _batches;
    private int _answeredInBatches;
    private int _watchesSent;
    private int _watchesHeld;
    private volatile Task _joinsGoOn = Task.CompletedTask;

    /// <summary>
    /// Whether every call that was sent is answered, or held by its grain for a turn or for a change of the rules. The grain of the rules also holds calls
    /// of processes that have ended.
    /// </summary>
    public bool IsQuiet
    {
        get
        {
            lock (_gate)
            {
                return _sent == _held.Count && _watchesSent <= _watchesHeld;
            }
        }
    }

    /// <summary>Callers that a bucket holds until their turn.</summary>
    public int HeldInBuckets
    {
        get
        {
            lock (_gate)
            {
                return _held.Count;
            }
        }
    }

    /// <summary>Counts the callers in the wait queues of buckets.</summary>
    /// <returns>Null if any call is still on its way, or is being worked on.</returns>
    public int? CountQueuedIfQuiet()
    {
        HeldWait[] held;
        lock (_gate)
        {
            if (!IsQuiet)
            {
                return null;
            }

            held = [.. _held];
        }

        // Outside the gate, because a bucket can send a call while it holds its own lock.
        return held.All(wait => wait.IsQueued()) ? held.Length : null;
    }

    /// <summary>How many calls of a method were sent so far.</summary>
    public int SentOf(string method) => _sentByMethod.GetValueOrDefault(method);

    /// <summary>The calls of the external client that were answered in batches.</summary>
    public int AnsweredInBatches => Volatile.Read(ref _answeredInBatches);

    /// <summary>The calls that were sent to the grains of buckets, and the batches, including those between silos.</summary>
    public (int ToGrains, int Batches) ToBuckets => (Volatile.Read(ref _toGrains), Volatile.Read(ref _batches));

    /// <summary>Keeps calls that join a bucket's line just before their grain, so that later calls overtake them.</summary>
    public void DelayJoinsUntil(Task goOn) => _joinsGoOn = goOn;

    /// <summary>
    /// Starts a call, and returns once a grain has run the method as far as its first wait. The answer to a later call does not prove that,
    /// because Orleans hands each message to the thread pool, where it can overtake earlier ones.
    /// </summary>
    /// <param name="method">The name of the grain's method. No other call of it may be on its way.</param>
    /// <param name="start">Starts the call.</param>
    /// <returns>The task of the call.</returns>
    public async Task<Task<T>> ArriveAsync<T>(string method, Func<ValueTask<T>> start)
    {
        var arrival = NextArrivalAsync(method);
        var call = start().AsTask();
        await arrival;
        return call;
    }

    /// <summary>Returns once a further call of a method has reached its grain, such as that of a sweep.</summary>
    public Task NextArrivalAsync(string method)
    {
        var before = _arrivedByMethod.GetValueOrDefault(method);
        return _arrived.UntilAsync(
            () => _arrivedByMethod.GetValueOrDefault(method) > before, $"{method} has reached its grain");
    }

    public async Task Invoke(IOutgoingGrainCallContext context)
    {
        Interlocked.Add(ref _toGrains, $"{context.TargetId.Type}" == "throttle-token-bucket" ? 1 : 0);
        Interlocked.Add(ref _batches, context.Request.GetArgumentCount() > 0 && context.Request.GetArgument(0) is BatchWire ? 1 : 0);
        if (!IsOurs(context))
        {
            await context.Invoke();
            return;
        }

        _sentByMethod.AddOrUpdate(context.MethodName, 1, (_, count) => count + 1);
        Count(ref (IsWatch(context) ? ref _watchesSent : ref _sent), 1);
        try
        {
            await context.Invoke();
            if (context is { Grain: IBatchGrain, Result: BucketReply[] replies })
            {
                Interlocked.Add(ref _answeredInBatches, replies.Count(reply => reply.Status == BucketStatus.Answered));
            }
        }
        finally
        {
            Count(ref (IsWatch(context) ? ref _watchesSent : ref _sent), -1);
        }
    }

    public async Task Invoke(IIncomingGrainCallContext context)
    {
        if (context.MethodName is nameof(IBucketGrain.WaitAsync))
        {
            await _joinsGoOn;
        }

        var call = context.Invoke();
        if (IsOurs(context))
        {
            _arrivedByMethod.AddOrUpdate(context.MethodName, 1, (_, count) => count + 1);
            _arrived.Raise();
        }

        if (call.IsCompleted || !IsOurs(context) || !(IsWatch(context) || IsWait(context)))
        {
            await call;
            return;
        }

        if (IsWait(context))
        {
            await HoldAsync(new(context), call);
            return;
        }

        Count(ref _watchesHeld, 1);
        try
        {
            await call;
        }
        finally
        {
            Count(ref _watchesHeld, -1);
        }
    }

    private async Task HoldAsync(HeldWait wait, Task call)
    {
        lock (_gate)
        {
            _held.Add(wait);
        }

        try
        {
            await call;
        }
        finally
        {
            lock (_gate)
            {
                _held.Remove(wait);
            }
        }
    }

    private void Count(ref int calls, int change)
    {
        lock (_gate)
        {
            calls += change;
        }
    }

    private static bool IsOurs(IGrainCallContext context) =>
        context.InterfaceMethod?.DeclaringType?.Assembly == typeof(IBucketGrain).Assembly;

    private static bool IsWatch(IGrainCallContext context) => string.Equals(context.MethodName, nameof(IRuleGrain.WatchAsync), StringComparison.Ordinal);

    private static bool IsWait(IGrainCallContext context) =>
        context.MethodName is nameof(IBucketGrain.WaitAsync) or nameof(IBucketGrain.AwaitAsync);
}
