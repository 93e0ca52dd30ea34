using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.GrainDirectory;
using Orleans.Serialization.Invocation;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>Brings calls to the silo of their grain, and answers back.</summary>
internal sealed class Router(Cluster cluster)
{
    private const int MostForwards = 2;

    /// <summary>A silo has received or answered a call, whether or not its caller still waits.</summary>
    public event Action<GrainCall>? Handled;

    private Timeline Timeline => cluster.Timeline;

    /// <summary>Sends a call from its caller. A program beside the cluster sends it through a silo.</summary>
    public void Send(GrainCall call)
    {
        if (call.Caller is Silo silo)
        {
            SendFrom(silo, call);
            return;
        }

        if (cluster.GatewayOf(call) is not { } gateway)
        {
            call.Caller.After(TimeSpan.TicksPerMillisecond, $"finds no silo for {call}", () => call.Caller.Calls.Reject(call, "no silo"));
            return;
        }

        cluster.Network.Send(call.Caller, gateway, $"{call}", () => SendFrom(gateway, call), () => call.Caller.Calls.Reject(call, "no connection"));
    }

    /// <summary>Tells the silo that runs a call that its caller has gone.</summary>
    public void Cancel(GrainCall call)
    {
        if (call.SentTo is { } silo)
        {
            cluster.Network.Send(call.Caller, silo, $"cancels {call}", () => call.Running?.TryCancel(), () => { });
        }
    }

    /// <summary>Sends the answer of a grain to its caller.</summary>
    public void Answer(Silo silo, GrainCall call, Response response)
    {
        Handled?.Invoke(call);
        var bytes = Wire.Write(response);
        cluster.Network.Send(silo, call.Caller, $"answer of {call}", Arrive, () => { });

        void Arrive()
        {
            if (call.Caller.Calls.IsOpen(call))
            {
                cluster.HearAnswer(silo, call);
            }

            call.Caller.Calls.End(call, Wire.Read<Response>(bytes));
        }
    }

    /// <summary>Sends a call from a silo to the one that has the grain, or that would get it.</summary>
    public void SendFrom(Silo silo, GrainCall call)
    {
        if (call.Forwards > MostForwards)
        {
            Reject(silo, call, "too many forwards");
            return;
        }

        if (SystemTargetGrainId.TryParse(call.Target, out var agent))
        {
            SendTo(silo, cluster.Find(agent.GetSiloAddress()), call);
            return;
        }

        if (Cluster.IsForEachSilo(call.Target) || (silo.Has(call.Target) && cluster.Grains.Find(call.Target) == silo))
        {
            SendTo(silo, silo, call);
        }
        else if (silo.Services.GetService<IGrainDirectoryCache>()?.LookUp(call.Target, out var cached, out _) == true)
        {
            SendTo(silo, cluster.Find(cached.SiloAddress!), call);
        }
        else if (!cluster.Network.IsCutOff(silo))
        {
            // A silo that is cut off cannot reach the directory, so the call waits there until its caller gives up.
            _ = Timeline.WatchAsync(PlaceAsync(silo, call));
        }
    }

    private async Task PlaceAsync(Silo silo, GrainCall call) => SendTo(silo, cluster.Grains.Find(call.Target) ?? await silo.PlaceAsync(call.Target), call);

    private void SendTo(Silo from, Silo? to, GrainCall call)
    {
        if (to is null)
        {
            Reject(from, call, "no silo for the grain");
            return;
        }

        call.SentTo = to;
        cluster.Network.Send(from, to, $"{call}", Arrive, () => Reject(from, call, "no connection"));

        void Arrive()
        {
            Handled?.Invoke(call);
            to.Receive(call);
        }
    }

    private void Reject(Silo from, GrainCall call, string reason) =>
        cluster.Network.Send(from, call.Caller, $"rejects {call}: {reason}", () => call.Caller.Calls.Reject(call, reason), () => { });
}
