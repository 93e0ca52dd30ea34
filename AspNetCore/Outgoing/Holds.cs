namespace Throttle.AspNetCore.Outgoing;

/// <summary>Remembers until when each API wants no calls, and how often in a row it has refused.</summary>
internal sealed class Holds
{
    // A refusal after this much quiet counts as a first one.
    private const long MemoryTicks = 5 * TimeSpan.TicksPerMinute;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (long Until, int Count)> _holds = new(StringComparer.Ordinal);

    /// <summary>How long an API's calls are held back from now on; zero for not at all.</summary>
    /// <param name="api">The API.</param>
    /// <param name="now">The present, in ticks.</param>
    public long LeftOf(string api, long now)
    {
        lock (_gate)
        {
            return _holds.TryGetValue(api, out var hold) ? Math.Max(0, hold.Until - now) : 0;
        }
    }

    /// <summary>Holds an API's calls back; of two holds the longer one counts.</summary>
    public void Hold(string api, long now, long until)
    {
        lock (_gate)
        {
            foreach (var (over, _) in _holds.Where(hold => hold.Value.Until <= now - MemoryTicks).ToList())
            {
                _holds.Remove(over);
            }

            _holds[api] = (Math.Max(until, _holds.GetValueOrDefault(api).Until), RefusalsOf(api, now) + 1);
        }
    }

    /// <summary>Counts the holds in a row that have ended. So calls that are refused together count once.</summary>
    public int RefusalsOf(string api, long now)
    {
        lock (_gate)
        {
            if (!_holds.TryGetValue(api, out var hold) || hold.Until <= now - MemoryTicks)
            {
                return 0;
            }

            return hold.Until > now ? hold.Count - 1 : hold.Count;
        }
    }

    /// <summary>Ends the row of refusals, unless a hold runs: the accepted call was then sent before it.</summary>
    public void NoteAccepted(string api, long now)
    {
        lock (_gate)
        {
            if (LeftOf(api, now) == 0)
            {
                _holds.Remove(api);
            }
        }
    }
}
