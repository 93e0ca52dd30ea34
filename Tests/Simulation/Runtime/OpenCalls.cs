using System.Reflection;
using Orleans.Serialization.Invocation;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>The calls of one process that have no answer yet. Like Orleans, it looks for late ones once a second.</summary>
internal sealed class OpenCalls(Node node)
{
    private const long ResponseTimeout = 30 * TimeSpan.TicksPerSecond;
    private readonly SortedDictionary<long, GrainCall> _open = [];
    private bool _isWatching;

    /// <summary>Calls a grain, and returns its answer.</summary>
    public async ValueTask<Response> CallAsync(GrainId target, IInvokable request)
    {
        var cancellationToken = request.GetCancellationToken();
        cancellationToken.ThrowIfCancellationRequested();
        var call = new GrainCall(node, node.Cluster.NextNumber(), target, request.GetMethodName(), Wire.Write<object>(request));
        _open.Add(call.Number, call);
        Watch();
        node.Cluster.Router.Send(call);

        // The caller goes at once. The call itself may run on, as its silo learns of the cancellation later.
        await using var cancellation = cancellationToken.UnsafeRegister(_ => Cancel(call, cancellationToken), null).ConfigureAwait(false);
        return await call.Answer.Task.ConfigureAwait(false);
    }

    public bool IsOpen(GrainCall call) => _open.ContainsKey(call.Number);

    /// <summary>Receives an answer. An answer that comes too late is dropped.</summary>
    public void End(GrainCall call, Response response)
    {
        if (_open.Remove(call.Number))
        {
            call.Answer.SetResult(response);
        }
    }

    /// <summary>Ends a call that did not reach its grain.</summary>
    public void Reject(GrainCall call, string reason) => Fail(call, (Exception)Activator.CreateInstance(
        typeof(OrleansMessageRejectionException), BindingFlags.Instance | BindingFlags.NonPublic, null, [reason], null)!);

    /// <summary>Ends all calls to a silo, because it was declared dead.</summary>
    public void BreakOff(SiloAddress silo)
    {
        foreach (var call in _open.Values.Where(call => call.SentTo?.Address.Equals(silo) == true).ToArray())
        {
            Fail(call, new SiloUnavailableException($"The silo {silo} is dead."));
        }
    }

    private void Fail(GrainCall call, Exception reason)
    {
        if (_open.Remove(call.Number))
        {
            call.Answer.SetException(reason);
        }
    }

    private void Cancel(GrainCall call, CancellationToken cancellationToken)
    {
        if (_open.Remove(call.Number))
        {
            call.Answer.SetCanceled(cancellationToken);
            node.Cluster.Router.Cancel(call);
        }
    }

    private void Watch()
    {
        if (_isWatching)
        {
            return;
        }

        _isWatching = true;
        node.After(TimeSpan.TicksPerSecond, "looks for late answers", () =>
        {
            _isWatching = false;
            foreach (var call in _open.Values.TakeWhile(call => node.Cluster.Timeline.Now - call.SentAt >= ResponseTimeout).ToArray())
            {
                Fail(call, new TimeoutException($"{call} had no answer in time."));
            }

            if (_open.Count > 0)
            {
                Watch();
            }
        });
    }
}
