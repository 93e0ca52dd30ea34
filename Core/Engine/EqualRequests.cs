namespace Throttle.Core.Engine;

/// <summary>Lets requests for the same buckets look for an instant one after the other, so that they do not take each other's.</summary>
/// <remarks>It only saves messages and gaps. The limits hold without it, as they do between processes.</remarks>
internal sealed class EqualRequests
{
    private readonly Dictionary<int, Line> _lines = [];

    /// <summary>Runs a search when the earlier ones for the same buckets have ended.</summary>
    /// <param name="request">The request.</param>
    /// <param name="search">The search.</param>
    /// <param name="deadline">Starts the search out of turn.</param>
    /// <param name="cancellationToken">Ends the wait for the earlier ones.</param>
    public async Task RunAsync(BucketRequests request, Func<Task> search, CancellationToken deadline, CancellationToken cancellationToken)
    {
        var name = NameOf(request);
        var line = Join(name);
        var hasTurn = false;
        try
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline, cancellationToken);
            var waiting = line.Turn.WaitAsync(either.Token);
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            hasTurn = waiting.IsCompletedSuccessfully;
            cancellationToken.ThrowIfCancellationRequested();
            await search().ConfigureAwait(false);
        }
        finally
        {
            Leave(name, line, hasTurn, hasFailed: hasTurn && request.HasFailure);
        }
    }

    // Requests whose hashes collide share a line. That can delay them, but breaks no limit.
    private static int NameOf(BucketRequests request)
    {
        var hash = default(HashCode);
        foreach (var call in request.Calls.Concat(request.Chains?.Heads.Select(head => head.Call) ?? []))
        {
            hash.Add(call.Bucket);
        }

        return hash.ToHashCode();
    }

    private Line Join(int name)
    {
        lock (_lines)
        {
            if (!_lines.TryGetValue(name, out var line))
            {
                line = new();
                _lines.Add(name, line);
            }

            line.Members++;
            return line;
        }
    }

    /// <summary>After a failure, all go on at once. Otherwise each would wait for the time-outs of all before it.</summary>
    private void Leave(int name, Line line, bool hasTurn, bool hasFailed)
    {
        int turns;
        lock (_lines)
        {
            line.Members--;
            turns = hasFailed ? line.Members : 1;
            if ((hasFailed || line.Members == 0) && _lines.GetValueOrDefault(name) == line)
            {
                _lines.Remove(name);
            }
        }

        if (hasTurn && turns > 0)
        {
            line.Turn.Release(turns);
        }
    }

    private sealed class Line
    {
        public SemaphoreSlim Turn { get; } = new(1);

        public int Members { get; set; }
    }
}
