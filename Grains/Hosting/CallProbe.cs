using Throttle.Client;
using Throttle.Core.Failures;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Hosting;

/// <summary>Calls every host, also this one: for a health check, and for the log at the start and once a minute.</summary>
internal sealed class CallProbe(SiloContext context, SiloAgents agents, CallRejections rejections)
    : ICallProbe
{
    private const string Job = "The check of the call filters";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    // A silent host must not make this one's health check time out.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    public void Start()
    {
        context.Loops.Run(Job, () => CheckAsync(context.Draining));
        context.Loops.Repeat(Job, () => Interval, () => CheckAsync(context.Draining));
    }

    public async Task<Failure?> CheckAsync(CancellationToken cancellationToken)
    {
        // Background calls have no context, whatever the request for the health has.
        RequestContext.Clear();
        var calls = agents.ActiveSilos.Select(host => agents.AskAsync(host, agent => AskAsync(host, agent), Patience, cancellationToken));
        var failures = await Task.WhenAll(calls).ConfigureAwait(false);
        return Array.Find(failures, failure => failure is not null);
    }

    private async Task<Failure?> AskAsync(SiloAddress host, ISiloAgent agent)
    {
        try
        {
            // This method never throws, even on a silo that is starting.
            await agent.CountArrivalsAsync(host).ConfigureAwait(false);
            return null;
        }
        catch (Exception e)
        {
            return rejections.Note(host.ToParsableString(), e);
        }
    }
}
