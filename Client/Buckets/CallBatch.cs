using System.Runtime.InteropServices;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;

namespace Throttle.Client.Buckets;

/// <summary>Collects the calls of one caller that need a message, and sends them together. Each bucket receives its calls in order.</summary>
/// <param name="dispatcher">Sends the calls.</param>
/// <param name="answers">Receives each answer at the <see cref="RemoteCall.Place"/> of its call.</param>
internal sealed class CallBatch(Dispatcher dispatcher, Answer<LimiterDecision>[] answers)
{
    // The most buckets that share one time-out.
    private const int MostAtOnce = 1000;

    private readonly List<RemoteCall> _firsts = [];
    private Dictionary<GrainCache.Name, RemoteCall>? _lasts;

    /// <summary>Whether the calls are those of one request, which takes no <see cref="BulkTurns"/>.</summary>
    public bool IsSingle { get; init; }

    /// <summary>The calls that have failed; null if there are none.</summary>
    public List<RemoteCall>? Failed { get; private set; }

    /// <summary>Whether a call to the bucket is collected. Later calls must then follow it.</summary>
    public bool Has(in GrainCache.Name bucket) => _lasts?.ContainsKey(bucket) == true;

    public void Add(in GrainCache.Name bucket, RemoteCall ask)
    {
        ref var last = ref CollectionsMarshal.GetValueRefOrAddDefault(_lasts ??= new(answers.Length - ask.Place), bucket, out _);
        if (last is null)
        {
            _firsts.Add(ask);
        }
        else
        {
            last.Next = ask;
        }

        last = ask;
    }

    public async Task SendAsync()
    {
        for (var start = 0; start < _firsts.Count; start += MostAtOnce)
        {
            var firsts = _firsts.GetRange(start, Math.Min(MostAtOnce, _firsts.Count - start));
            await dispatcher.AskAsync(firsts, IsSingle).ConfigureAwait(false);
        }

        foreach (var first in _firsts)
        {
            for (var ask = first; ask is not null; ask = ask.Next)
            {
                answers[ask.Place] = ask.Answer!.Value;
                if (answers[ask.Place].Error is not null)
                {
                    dispatcher.Late.NoteFailure(ask);
                    Failed ??= [];
                    Failed.Add(ask);
                }
            }
        }
    }
}
