using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Regions;
using Throttle.Server.Http;
using Throttle.Server.Regions;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>Carries the HTTP requests of one process to other regions. The cluster is one region, and each server beside it is another one.</summary>
internal sealed class RegionPeers(Node from) : HttpMessageHandler
{
    // As Throttle's own client for peers.
    private const long Patience = 10 * TimeSpan.TicksPerSecond;

    /// <summary>Registers the exchange of a process with the other regions.</summary>
    public static IServiceCollection AddTo(IServiceCollection services, Node node) => services.AddRegions(new()
    {
        Name = node.Region,
        Peers = [.. node.Cluster.Regions.Prepend(Node.ClusterRegion).Where(region => region != node.Region).Select(region => $"https://{region}")],
        Token = "token",
        Time = node.Clock,
        JitterSeed = (int)(Fate.Mix(4, node.Name) >> 33),
        CreateHandler = () => new RegionPeers(node),
    });

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var (page, region) = (await request.Content!.ReadAsByteArrayAsync(cancellationToken), request.RequestUri!.Host);
        var answer = new TaskCompletionSource<HttpResponseMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        from.After(Patience, $"gives up waiting for {region}", () => answer.TrySetException(new TimeoutException($"{region} does not answer.")));
        if (from.Cluster.FindRegion(region) is not { } to)
        {
            throw new HttpRequestException($"{region} does not run.");
        }

        from.Cluster.Network.Send(
            from,
            to,
            $"tells {region} what was granted",
            () => _ = from.Cluster.Timeline.WatchAsync(ReceiveAsync(to, page, answer)),
            () => answer.TrySetException(new HttpRequestException($"{region} has no connection.")));
        return await answer.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Lets the endpoint of another region answer.</summary>
    private async Task ReceiveAsync(Node to, byte[] page, TaskCompletionSource<HttpResponseMessage> answer)
    {
        HttpResponseMessage response;
        try
        {
            var received = JsonSerializer.Deserialize(page, RegionJson.Default.RegionPage)!;
            var result = await to.Get<RegionEndpoint>().TakeAsync(new(received), CancellationToken.None);
            response = new(HttpStatusCode.OK) { Content = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(result.Value!, RegionJson.Default.RegionAnswer)) };
        }
        catch (ApiProblemException e)
        {
            response = new(HttpStatusCode.ServiceUnavailable) { Content = new StringContent(e.Message) };
        }

        from.Cluster.Network.Send(to, from, "knows what was granted", () => answer.TrySetResult(response), () => { });
    }
}
