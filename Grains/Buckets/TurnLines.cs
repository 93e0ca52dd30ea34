namespace Throttle.Grains.Buckets;

/// <summary>Gives the turns of each line one after the other, in the order of their arrival. Safe for concurrent use.</summary>
internal sealed class TurnLines(TimeProvider time)
{
    /// <summary>The first callers of a batch ask for the present, without a turn. A search must not book the room that they need.</summary>
    public static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(10);

    /// <summary>How long a turn lasts if nobody ends it, and how long an empty line needs no new <see cref="HeadStart"/>.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan LongestKeep = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<long, Line> _lines = [];
    private readonly Dictionary<Guid, Turn> _turns = [];

    /// <summary>Returns a task that completes when a turn has come, or was left. A repeat keeps its place.</summary>
    public Task EnterAsync(long name, Guid id)
    {
        lock (_gate)
        {
            if (_turns.TryGetValue(id, out var known))
            {
                return known.Comes.Task;
            }

            var line = _lines.GetValueOrDefault(name) ?? AddLine(name);
            var turn = new Turn(id, line);
            _turns.Add(id, turn);
            line.Waiting.Enqueue(turn);
            if (line.IsIdle)
            {
                GiveNextTurn(line);
            }

            return turn.Comes.Task;
        }
    }

    /// <summary>Lets a turn that has come last longer.</summary>
    public void Keep(Guid id, TimeSpan duration)
    {
        lock (_gate)
        {
            if (_turns.TryGetValue(id, out var turn) && turn.Line.Holder == turn)
            {
                var kept = duration < LongestKeep ? duration : LongestKeep;
                turn.Line.Timer.Change(kept + Lifetime, Timeout.InfiniteTimeSpan);
            }
        }
    }

    /// <summary>Ends a turn, also one that has not come yet.</summary>
    public void Leave(Guid id)
    {
        lock (_gate)
        {
            if (!_turns.Remove(id, out var turn))
            {
                return;
            }

            turn.Comes.TrySetResult();
            if (turn.Line.Holder == turn)
            {
                GiveNextTurn(turn.Line);
            }
        }
    }

    private Line AddLine(long name)
    {
        var line = new Line(time.CreateTimer(_ => OnTimer(name), null, HeadStart, Timeout.InfiniteTimeSpan));
        _lines.Add(name, line);
        return line;
    }

    private void OnTimer(long name)
    {
        lock (_gate)
        {
            if (!_lines.TryGetValue(name, out var line))
            {
                return;
            }

            if (line.IsIdle)
            {
                _lines.Remove(name);
                line.Timer.Dispose();
            }
            else
            {
                GiveNextTurn(line);
            }
        }
    }

    private void GiveNextTurn(Line line)
    {
        if (line.Holder is { } holder)
        {
            _turns.Remove(holder.Id);
        }

        line.Holder = null;
        while (line.Holder is null && line.Waiting.TryDequeue(out var next))
        {
            var isStillWaiting = next.Comes.TrySetResult();
            line.Holder = isStillWaiting ? next : null;
        }

        line.IsIdle = line.Holder is null;
        line.Timer.Change(Lifetime, Timeout.InfiniteTimeSpan);
    }

    private sealed class Line(ITimer timer)
    {
        public ITimer Timer => timer;

        public Queue<Turn> Waiting { get; } = new();

        public Turn? Holder { get; set; }

        /// <summary>Whether the head start is over, and nobody has the turn.</summary>
        public bool IsIdle { get; set; }
    }

    private sealed class Turn(Guid id, Line line)
    {
        public Guid Id => id;

        public Line Line => line;

        public TaskCompletionSource Comes { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
