using Throttle.Grains.Membership;

namespace Throttle.Grains.Hosting;

/// <summary>Keeps a silo from joining hosts whose release is too far from its own, or that use another grain directory or storage.</summary>
internal sealed class JoinCheck(HostMembership hosts, SiloAgents agents, SiloRelease release, DirectorySetup directory, StorageCheck storage)
{
    /// <summary>Compares this silo with the active hosts.</summary>
    /// <param name="patience">The longest wait for the manifest of a silo that does not answer.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <exception cref="OrleansConfigurationException">The silo must not join.</exception>
    public async Task RunAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        // Orleans updates its view of the members in the background. It may still be empty, and nobody would be checked.
        await hosts.Refresh(cancellationToken: cancellationToken).ConfigureAwait(false);
        do
        {
            using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            waiting.CancelAfter(patience);
            await hosts.IdentifyAsync(waiting.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (await IsUnknownHostAliveAsync(cancellationToken).ConfigureAwait(false));

        foreach (var (silo, properties) in hosts.ActiveHosts)
        {
            release.CheckBeside(silo, properties);
            directory.CheckBeside(silo, properties, hosts.HasActiveOutsiders);
        }

        await storage.RunAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Whether a host answers although its manifest has not arrived. It is then only slow, and must not go unchecked.</summary>
    private Task<bool> IsUnknownHostAliveAsync(CancellationToken cancellationToken) =>
        agents.IsAnyAliveAsync(agents.ActiveSilos.Except(hosts.ActiveHosts.Select(host => host.Silo)), cancellationToken);
}
