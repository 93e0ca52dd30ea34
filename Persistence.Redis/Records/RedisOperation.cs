using StackExchange.Redis;
using Throttle.Grains.Stores;

namespace Throttle.Persistence.Redis;

/// <summary>One kind of operation on a record. Concurrent calls share one script. Safe for concurrent use.</summary>
/// <remarks>A call that the script cannot serve is repeated as a command of its own, so that it gets its own answer or error.</remarks>
internal abstract class RedisOperation<TCall, TResult>
{
    // A larger call gains nothing from a group, and would delay the others.
    private const int MostGroupedBytes = 16 * 1024;

    private readonly RedisLink _link;
    private readonly Batcher<TCall, Outcome> _groups;
    private volatile bool _isGrouping;

    protected RedisOperation(RedisLink link, TimeProvider time) => (_link, _groups, _isGrouping) = (link, new(RunGroupAsync, time), !link.IsSharded);

    /// <param name="call">The call.</param>
    /// <param name="bytes">The size of the value that it sends.</param>
    /// <exception cref="IOException">The call has failed, or its outcome is unknown.</exception>
    public Task<TResult> RunAsync(TCall call, int bytes = 0) => _isGrouping && bytes <= MostGroupedBytes ? JoinGroupAsync(call, bytes) : RunAloneAsync(call);

    protected abstract Task<TResult> SendAsync(IDatabase database, TCall call);

    /// <summary>Runs a script that returns an array of answers. A call whose answer is nil or missing must have changed nothing.</summary>
    protected abstract Task<RedisResult> SendGroupAsync(IDatabase database, TCall[] calls);

    /// <summary>Reads one answer of <see cref="SendGroupAsync"/>.</summary>
    protected abstract TResult Parse(TCall call, RedisResult answer);

    /// <summary>Whether the error of a group proves that nothing has changed. A change that is made twice would report a conflict with itself.</summary>
    protected virtual bool MayRepeatAfter(RedisServerException error) => RedisErrors.IsForbidden(error);

    private Task<TResult> RunAloneAsync(TCall call) => _link.RunAsync(database => SendAsync(database, call));

    private async Task<TResult> JoinGroupAsync(TCall call, int bytes)
    {
        var outcome = await _groups.RunAsync(call, bytes).ConfigureAwait(false);
        return outcome.IsServed ? outcome.Result : await RunAloneAsync(call).ConfigureAwait(false);
    }

    private async Task<Outcome[]> RunGroupAsync(TCall[] calls)
    {
        if (calls is [var only])
        {
            return [new(IsServed: true, await RunAloneAsync(only).ConfigureAwait(false))];
        }

        var answers = await _link.RunAsync(database => TrySendGroupAsync(database, calls)).ConfigureAwait(false);
        var outcomes = new Outcome[calls.Length];
        for (var i = 0; i < answers.Length; i++)
        {
            outcomes[i] = answers[i].IsNull ? default : new(IsServed: true, Parse(calls[i], answers[i]));
        }

        return outcomes;
    }

    private async Task<RedisResult[]> TrySendGroupAsync(IDatabase database, TCall[] calls)
    {
        try
        {
            return (RedisResult[])(await SendGroupAsync(database, calls).ConfigureAwait(false))!;
        }
        catch (Exception e) when (RedisErrors.RefusesGroups(e))
        {
            _isGrouping = false;
            return [];
        }
        catch (RedisServerException e) when (MayRepeatAfter(e))
        {
            return [];
        }
    }

    private readonly record struct Outcome(bool IsServed, TResult Result);
}
