using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Lets requests for the same buckets look for an instant one after the other, so that they do not take each other's.</summary>
/// <remarks>It only saves messages and gaps. The limits hold without it.</remarks>
internal sealed class EqualRequests(MonotonicClock clock)
{
    private readonly Dictionary<BucketList, Line> _lines = [];

    /// <summary>Lets a request ask for the present instant at once. The first search of a line waits for all such requests.</summary>
    /// <remarks>A search that overtook such a request could see permits that will go back, or book those that it needs.</remarks>
    public async Task TakeAsync(BucketRequests request, Func<Task> take)
    {
        var line = JoinTakers(new(request));
        try
        {
            await take().ConfigureAwait(false);
        }
        finally
        {
            if (line is not null)
            {
                LeaveTakers(line);
            }
        }
    }

    /// <summary>Runs a search when the earlier ones for the same buckets have ended, or when the request may wait no longer.</summary>
    public async Task SearchAsync(BucketRequests request, Func<Task> search, CancellationToken cancellationToken)
    {
        var line = JoinSearchers(new(request));
        var hasTurn = false;
        try
        {
            hasTurn = await WaitForTurnAsync(line, request, cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            await search().ConfigureAwait(false);
        }
        finally
        {
            LeaveSearchers(line, hasTurn, hasFailed: hasTurn && request.HasFailure);
        }
    }

    private async Task<bool> WaitForTurnAsync(Line line, BucketRequests request, CancellationToken cancellationToken)
    {
        if (line.Turn.Wait(0, CancellationToken.None))
        {
            return true;
        }

        using var deadline = request.CancelAtDeadline(clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var waiting = line.Turn.WaitAsync(either.Token);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return waiting.IsCompletedSuccessfully;
    }

    /// <summary>The takers of a line hold its turn together.</summary>
    /// <returns>Null if the line has searchers, which a stream of takers must not hold up.</returns>
    private Line? JoinTakers(BucketList name)
    {
        lock (_lines)
        {
            if (!_lines.TryGetValue(name, out var line))
            {
                line = new(name, turns: 0);
                _lines.Add(name, line);
            }

            if (line.Searchers > 0)
            {
                return null;
            }

            line.Takers++;
            return line;
        }
    }

    private void LeaveTakers(Line line)
    {
        lock (_lines)
        {
            line.Takers--;
            if (line.Takers > 0)
            {
                return;
            }

            if (line.Searchers == 0)
            {
                Forget(line);
            }
        }

        line.Turn.Release();
    }

    private Line JoinSearchers(BucketList name)
    {
        lock (_lines)
        {
            if (!_lines.TryGetValue(name, out var line))
            {
                line = new(name, turns: 1);
                _lines.Add(name, line);
            }

            line.Searchers++;
            return line;
        }
    }

    /// <summary>After a failure, all go on at once. Otherwise each would wait for the time-outs of all before it.</summary>
    private void LeaveSearchers(Line line, bool hasTurn, bool hasFailed)
    {
        int turns;
        lock (_lines)
        {
            line.Searchers--;
            turns = hasFailed ? line.Searchers : 1;
            if (hasFailed || line is { Searchers: 0, Takers: 0 })
            {
                Forget(line);
            }
        }

        if (hasTurn && turns > 0)
        {
            line.Turn.Release(turns);
        }
    }

    private void Forget(Line line)
    {
        if (_lines.GetValueOrDefault(line.Name) == line)
        {
            _lines.Remove(line.Name);
        }
    }

    private sealed class Line(BucketList name, int turns)
    {
        public BucketList Name => name;

        public SemaphoreSlim Turn { get; } = new(turns);

        public int Takers { get; set; }

        public int Searchers { get; set; }
    }

    /// <summary>The buckets that a request asks first.</summary>
    private sealed class BucketList(BucketRequests request) : IEquatable<BucketList>
    {
        private readonly (int Rule, string Key)[] _buckets = [.. request.FirstCalls.Select(call => call.Bucket)];

        public bool Equals(BucketList? other) => other is not null && _buckets.AsSpan().SequenceEqual(other._buckets);

        public override bool Equals(object? obj) => Equals(obj as BucketList);

        public override int GetHashCode() => _buckets.Aggregate(0, HashCode.Combine);
    }
}
