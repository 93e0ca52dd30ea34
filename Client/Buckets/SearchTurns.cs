using System.Globalization;
using Throttle.Core.Engine;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>Gets turns from the <see cref="ISearchTurnGrain"/>s. Safe for concurrent use.</summary>
/// <param name="grains">The cluster.</param>
/// <param name="time">The clock of time-outs.</param>
internal sealed class SearchTurns(IGrainFactory grains, TimeProvider time)
{
    private const int GrainCount = 16;

    private static readonly TimeSpan Timeout = 2 * ISearchTurnGrain.LongestCall;

    // While a grain does not answer, each search of a batch would wait for it in vain.
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(5);

    // An application's test may have faked all clocks. A wait for a turn would then never end.
    private readonly bool _isTimeRunning = time == TimeProvider.System || time is IRealTime;

    private readonly MonotonicClock _clock = new(time);
    private readonly long[] _restsUntil = new long[GrainCount];

    /// <inheritdoc cref="IBuckets.TakeTurnAsync"/>
    public async Task<ITurn?> TakeAsync(string name, TimeSpan patience, CancellationToken cancellationToken)
    {
        var line = StableHash.ComputeHash(name);
        var number = line % GrainCount;
        if (!_isTimeRunning || _clock.Now < Volatile.Read(ref _restsUntil[number]))
        {
            return null;
        }

        var turn = new Turn(grains.GetThrottleGrain<ISearchTurnGrain>(number.ToString(CultureInfo.InvariantCulture)));
        var entering = EnterAsync(turn, line, number);
        await entering.WaitAsync(patience, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return turn;
    }

    private async Task EnterAsync(Turn turn, long line, uint number)
    {
        var hasCome = false;
        while (!hasCome && !turn.IsLeft)
        {
            var call = turn.EnterAsync(line);
            call.Ignore();
            await ((Task)call).WaitAsync(Timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!call.IsCompletedSuccessfully)
            {
                Volatile.Write(ref _restsUntil[number], Ticks.Add(_clock.Now, Rest.Ticks));
                return;
            }

            hasCome = await call.ConfigureAwait(false);
        }
    }

    /// <summary>Nobody waits for the messages after the first, because a turn also ends without them.</summary>
    private sealed class Turn(ISearchTurnGrain grain) : ITurn
    {
        private readonly Guid _id = Guid.NewGuid();
        private volatile bool _isLeft;

        public bool IsLeft => _isLeft;

        public async Task<bool> EnterAsync(long line) => await grain.EnterAsync(line, _id).ConfigureAwait(false);

        public void Keep(TimeSpan duration) => SendAsync(() => grain.KeepAsync(_id, duration)).Ignore();

        public void Dispose()
        {
            _isLeft = true;
            SendAsync(() => grain.LeaveAsync(_id)).Ignore();
        }

        // A client that has been closed throws at once.
        private static async Task SendAsync(Func<Task> send) => await send().ConfigureAwait(false);
    }
}
