using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Grpc.Core;

namespace Throttle.Remote.Asking;

/// <summary>
/// Finds a server that answers. It tries the addresses in order, and the IP addresses of a name at random, which spreads clients over the servers. The
/// server that has just failed comes last. A slow attempt goes on while the next one begins.
/// </summary>
/// <param name="addresses">The addresses that the application has given.</param>
/// <param name="settings">The settings of the client.</param>
/// <param name="open">Opens a stream to a server.</param>
internal sealed class ServerList(IReadOnlyList<Uri> addresses, AskSettings settings, Func<ServerChannel, AskStream> open) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(Uri Address, IPAddress? Ip), ServerChannel> _channels = [];
    private volatile ServerChannel? _refusing;
    private bool _isDisposed;

    /// <summary>A server that is up, but has refused the last stream; null if there is none. The token may still be good for other calls.</summary>
    public ServerChannel? Refusing => _refusing;

    /// <summary>Opens a stream whose server has answered.</summary>
    /// <param name="last">The stream before; null if there was none.</param>
    /// <exception cref="RpcException">No server answers.</exception>
    public async Task<AskStream> OpenAsync(AskStream? last)
    {
        ServerChannel? refusing = null;
        var attempts = addresses.OrderBy(address => address == last?.Server.Address).Select(Attempt);
        try
        {
            return await FirstAsync(last is { IsFull: true } ? attempts.Prepend(token => GreetAsync(last.Server, token)) : attempts, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            _refusing = refusing;
        }

        Func<CancellationToken, Task<AskStream>> Attempt(Uri address) => async ending =>
        {
            var servers = await ResolveAsync(address, ending).ConfigureAwait(false);
            return await FirstAsync(servers.OrderBy(server => server == last?.Server).Select(Greeting), ending).ConfigureAwait(false);
        };

        Func<CancellationToken, Task<AskStream>> Greeting(ServerChannel server) => async ending =>
        {
            try
            {
                return await GreetAsync(server, ending).ConfigureAwait(false);
            }
            catch (RpcException e) when (IsRefusal(e))
            {
                refusing = server;
                throw;
            }
        };
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            foreach (var channel in _channels.Values)
            {
                channel.Dispose();
            }
        }
    }

    private static bool IsRefusal(RpcException e) => e.StatusCode is StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.ResourceExhausted;

    private static async Task DiscardAsync(Task<AskStream> attempt)
    {
        await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (attempt.IsCompletedSuccessfully)
        {
            (await attempt.ConfigureAwait(false)).Dispose();
        }
    }

    /// <summary>Returns the stream of the first attempt that succeeds, and ends the others.</summary>
    private async Task<AskStream> FirstAsync(IEnumerable<Func<CancellationToken, Task<AskStream>>> attempts, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var (untried, running) = (new Queue<Func<CancellationToken, Task<AskStream>>>(attempts), new List<Task<AskStream>>());
        RpcException? failure = null;
        try
        {
            while (untried.Count + running.Count > 0)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (untried.TryDequeue(out var next))
                {
                    running.Add(next(ending.Token));
                }

                var headStart = Task.Delay(untried.Count > 0 ? settings.Timeout / 4 : Timeout.InfiniteTimeSpan, settings.Time, ending.Token);
                if (await Task.WhenAny(running.Append(headStart)).ConfigureAwait(false) is Task<AskStream> ended && running.Remove(ended))
                {
                    if (ended.Exception?.InnerException is not RpcException failed)
                    {
                        return await ended.ConfigureAwait(false);
                    }

                    failure = failure is null || IsRefusal(failed) ? failed : failure;
                }
            }

            throw failure ?? new(new(StatusCode.Unavailable, "The name of the server cannot be resolved."));
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
            running.ForEach(attempt => _ = DiscardAsync(attempt));
        }
    }

    private async Task<AskStream> GreetAsync(ServerChannel server, CancellationToken cancellationToken)
    {
        var stream = open(server);
        using (cancellationToken.Register(stream.Dispose))
        {
            await stream.Ready.ConfigureAwait(false);
        }

        return stream.IsOpen ? stream : throw new RpcException(new(StatusCode.Unavailable, "The server is stopping."));
    }

    /// <summary>Returns the servers of an address in random order. While DNS fails, they are the ones that it named last.</summary>
    private async Task<ServerChannel[]> ResolveAsync(Uri address, CancellationToken cancellationToken)
    {
        var found = await LookUpAsync(address, cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);

            // A server that has left DNS may still owe answers, so its channel is not disposed. Its connection closes when it is idle.
            foreach (var gone in _channels.Keys.Where(known => known.Address == address && found.Count > 0 && !found.Contains(known.Ip)).ToList())
            {
                _channels.Remove(gone);
            }

            foreach (var ip in found.Where(ip => !_channels.ContainsKey((address, ip))))
            {
                _channels[(address, ip)] = new(address, ip, settings);
            }

            ServerChannel[] servers = [.. _channels.Values.Where(server => server.Address == address)];
            RandomNumberGenerator.Shuffle(servers.AsSpan());
            return servers;
        }
    }

    private static async Task<IReadOnlyList<IPAddress?>> LookUpAsync(Uri address, CancellationToken cancellationToken)
    {
        try
        {
            return !HttpClient.DefaultProxy.IsBypassed(address) && HttpClient.DefaultProxy.GetProxy(address) is not null ? new IPAddress?[] { null }
                : IPAddress.TryParse(address.IdnHost, out var ip) ? [ip]
                : await Dns.GetHostAddressesAsync(address.IdnHost, cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            return [];
        }
    }
}
