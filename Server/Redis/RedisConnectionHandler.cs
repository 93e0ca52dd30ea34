using Microsoft.AspNetCore.Connections;

namespace Throttle.Server.Redis;

/// <summary>Serves the Redis protocol on a Kestrel endpoint.</summary>
internal sealed class RedisConnectionHandler(RedisState front) : ConnectionHandler
{
    /// <inheritdoc/>
    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        var id = front.Enter();
        try
        {
            if (id == 0)
            {
                await RefuseAsync(connection).ConfigureAwait(false);
                return;
            }

            using var served = new RedisConnection(front, connection, id, front.Options.Time);
            await served.RunAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            // The client has disconnected, or a stop has run out of time. Permits that the client waited for were given back.
        }
        catch (Exception e)
        {
            front.LogFailure(e);
        }
        finally
        {
            front.Leave();
        }
    }

    private static async Task RefuseAsync(ConnectionContext connection)
    {
        var writer = new RespWriter(connection.Transport.Output);
        writer.Error("ERR max number of clients reached");
        await connection.Transport.Output.FlushAsync(connection.ConnectionClosed).ConfigureAwait(false);
    }
}
