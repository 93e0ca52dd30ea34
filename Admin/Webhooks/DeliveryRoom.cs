namespace Throttle.Server.Webhooks;

/// <summary>
/// Limits the concurrent deliveries, to each target and in total. A free place goes to the waiting rule with the fewest deliveries. The
/// deliveries of one rule start in order. Safe for concurrent use.
/// </summary>
/// <param name="total">The bound of all deliveries.</param>
/// <param name="perTarget">The bound of the deliveries to one target.</param>
internal sealed class DeliveryRoom(DeliveryBound total, DeliveryBound perTarget)
{
    private readonly Lock _gate = new();
    private readonly DeliveryCount _all = new();
    private readonly Dictionary<string, DeliveryCount> _targets = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Rule, string Target), Lane> _lanes = [];

    // The lanes with waiters. A lane that gets a place moves to the end, so that lanes with equal counts take turns.
    private readonly List<Lane> _blocked = [];

    /// <summary>The number of current deliveries.</summary>
    public int Active
    {
        get
        {
            lock (_gate)
            {
                return _all.All;
            }
        }
    }

    /// <summary>The number of deliveries that are due and wait because too many others are running.</summary>
    public int Waiting
    {
        get
        {
            lock (_gate)
            {
                return _blocked.Sum(lane => lane.Waiters.Count);
            }
        }
    }

    /// <summary>Waits until the delivery may start. Dispose of the result at its end.</summary>
    /// <param name="rule">The id of the rule.</param>
    /// <param name="target">Scheme, host and port, in normal form.</param>
    /// <param name="concurrency">The rule's <c>deliver.concurrency</c>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async ValueTask<IDisposable?> EnterAsync(string rule, string target, int concurrency, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Lane lane;
        LinkedListNode<TaskCompletionSource<Place>> waiter;
        lock (_gate)
        {
            lane = LaneOf(rule, target);

            // The default of 1 gives no place, or else many rules together would have no bound.
            lane.OwnPlaces = concurrency > 1 ? concurrency : 0;
            if (lane.Waiters.Count == 0)
            {
                if (HasRoom(lane))
                {
                    return Take(lane);
                }

                _blocked.Add(lane);
            }

            waiter = lane.Waiters.AddLast(new TaskCompletionSource<Place>(TaskCreationOptions.RunContinuationsAsynchronously));

            // An edit may have raised the rule's concurrency.
            AdmitWaiters();
        }

        return await WaitAsync(lane, waiter, cancellationToken).ConfigureAwait(false);
    }

    private async Task<Place> WaitAsync(Lane lane, LinkedListNode<TaskCompletionSource<Place>> waiter, CancellationToken cancellationToken)
    {
        using var registration = cancellationToken.Register(() => Cancel(lane, waiter, cancellationToken));
        return await waiter.Value.Task.ConfigureAwait(false);
    }

    private void Cancel(Lane lane, LinkedListNode<TaskCompletionSource<Place>> waiter, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (!waiter.Value.TrySetCanceled(cancellationToken))
            {
                return;
            }

            lane.Waiters.Remove(waiter);
            if (lane.Waiters.Count == 0)
            {
                _blocked.Remove(lane);
                ForgetIfIdle(lane);
            }
        }
    }

    private Lane LaneOf(string rule, string target)
    {
        if (!_lanes.TryGetValue((rule, target), out var lane))
        {
            _targets.TryAdd(target, new());
            lane = new((rule, target), _targets[target]);
            _lanes.Add(lane.Name, lane);
        }

        return lane;
    }

    private bool HasRoom(Lane lane) =>
        perTarget.Admits(lane.OfTarget, lane.OfRule.All, lane.HasOwnPlace) && total.Admits(_all, lane.OfRule.All, lane.HasOwnPlace);

    private Place Take(Lane lane)
    {
        var isOwn = lane.HasOwnPlace;
        Count(lane, 1, isOwn);
        return new(this, lane, isOwn);
    }

    private void Leave(Lane lane, bool isOwn)
    {
        lock (_gate)
        {
            Count(lane, -1, isOwn);
            AdmitWaiters();
            ForgetIfIdle(lane);
        }
    }

    private void Count(Lane lane, int deliveries, bool isOwn)
    {
        _all.Add(deliveries, isOwn);
        lane.OfTarget.Add(deliveries, isOwn);
        lane.OfRule.Add(deliveries, isOwn);
    }

    private void AdmitWaiters()
    {
        while (_blocked.Count > 0 && _blocked.Where(HasRoom).MinBy(lane => lane.OfRule.All) is { } next)
        {
            var waiter = next.Waiters.First!;
            next.Waiters.Remove(waiter);
            _blocked.Remove(next);
            if (next.Waiters.Count > 0)
            {
                _blocked.Add(next);
            }

            waiter.Value.SetResult(Take(next));
        }
    }

    private void ForgetIfIdle(Lane lane)
    {
        if (lane.OfRule.All == 0 && lane.Waiters.Count == 0)
        {
            _lanes.Remove(lane.Name);
        }
    }

    /// <summary>The deliveries of one rule to one target.</summary>
    private sealed class Lane((string Rule, string Target) name, DeliveryCount ofTarget)
    {
        public (string Rule, string Target) Name => name;

        public DeliveryCount OfTarget => ofTarget;

        public DeliveryCount OfRule { get; } = new();

        public LinkedList<TaskCompletionSource<Place>> Waiters { get; } = new();

        public int OwnPlaces { get; set; }

        public bool HasOwnPlace => OfRule.Own < OwnPlaces;
    }

    private sealed class Place(DeliveryRoom room, Lane lane, bool isOwn) : IDisposable
    {
        private int _isLeft;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isLeft, 1) == 0)
            {
                room.Leave(lane, isOwn);
            }
        }
    }
}
