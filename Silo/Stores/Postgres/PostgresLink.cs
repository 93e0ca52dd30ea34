using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Npgsql;
using Throttle.Server.Hosting;

namespace Throttle.Silo.Stores;

/// <summary>Runs statements on the primary of PostgreSQL. Safe for concurrent use.</summary>
/// <remarks>
/// No statement leaves anything in its session, so a pooler may pass each one to another connection. Statements are not prepared either: a plan
/// that was cached for a small table would scan the table after it has grown.
/// </remarks>
internal sealed class PostgresLink : IAsyncDisposable
{
    private const int MostAttempts = 3;

    private static readonly TimeSpan LeastDropInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock _renewing = new();
    private volatile NpgsqlDataSource _pool;
    private long _droppedAt;

    /// <exception cref="Grains.Stores.StoreRefusedException">The settings do not fit together.</exception>
    public PostgresLink(PostgresAddress address)
    {
        try
        {
            (Address, _pool) = (address, address.CreatePool());
        }
        catch (Exception e) when (IsOfSettings(e))
        {
            throw address.Failure(Errors.FirstLine(e), isRefusal: true);
        }
    }

    public PostgresAddress Address { get; }

    /// <summary>Runs one statement as a transaction of its own, and reads its rows.</summary>
    /// <exception cref="IOException">The statement has failed, or its outcome is unknown.</exception>
    public async Task<List<T>> QueryAsync<T>(string sql, object[] values, Func<NpgsqlDataReader, T> read)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await using var connection = await OpenAsync().ConfigureAwait(false);
                return await SpareThreads.OfProcess.CoverAsync(RunAsync(connection, sql, values, read)).ConfigureAwait(false);
            }
            catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.DeadlockDetected or PostgresErrorCodes.SerializationFailure && attempt < MostAttempts)
            {
                // Two silos have changed the same records. PostgreSQL has rolled this statement back.
            }
            catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.ReadOnlySqlTransaction && attempt == 1)
            {
                // The old primary may live on as a standby. It has changed nothing.
                DropConnections();
            }
            catch (PostgresException e)
            {
                throw Address.Failure(e.MessageText, isRefusal: !e.IsTransient);
            }
            catch (Exception e) when (e is NpgsqlException or SocketException or TimeoutException)
            {
                // The other connections lead to the same server, and each would take as long to fail.
                DropConnections();
                throw Explain(e);
            }
        }
    }

    public ValueTask DisposeAsync() => _pool.DisposeAsync();

    private static bool IsOfSettings(Exception e) => e is ArgumentException or FormatException or NotSupportedException or CryptographicException;

    /// <summary>Makes later statements connect anew, so that they follow an address that has moved to a new primary.</summary>
    private void DropConnections()
    {
        // A server that stays read-only must not get a new connection for each statement.
        var (last, now) = (Volatile.Read(ref _droppedAt), TimeProvider.System.GetTimestamp());
        if (TimeProvider.System.GetElapsedTime(last, now) >= LeastDropInterval && Interlocked.CompareExchange(ref _droppedAt, now, last) == last)
        {
            _pool.Clear();
            (_pool as NpgsqlMultiHostDataSource)?.ClearDatabaseStates();
        }
    }

    private static ValueTask<NpgsqlConnection> OpenAsync(NpgsqlDataSource pool) =>
        pool is NpgsqlMultiHostDataSource hosts ? hosts.OpenConnectionAsync(TargetSessionAttributes.Primary) : pool.OpenConnectionAsync();

    private static async Task<List<T>> RunAsync<T>(NpgsqlConnection connection, string sql, object[] values, Func<NpgsqlDataReader, T> read)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        Array.ForEach(values, value => command.Parameters.Add(new NpgsqlParameter { Value = value }));
        await using var reader = await command.ExecuteReaderAsync().ConfigureAwait(false);
        var rows = new List<T>();
        while (await reader.ReadAsync().ConfigureAwait(false))
        {
            rows.Add(read(reader));
        }

        // The commit follows the last row, and can still fail.
        await reader.NextResultAsync().ConfigureAwait(false);
        return rows;
    }

    private async ValueTask<NpgsqlConnection> OpenAsync()
    {
        var pool = _pool;
        try
        {
            return await OpenAsync(pool).ConfigureAwait(false);
        }
        catch (NpgsqlException) when (TryRenewLogin(pool))
        {
            return await OpenAsync(_pool).ConfigureAwait(false);
        }
        catch (Exception e) when (IsOfSettings(e))
        {
            throw Address.Failure(Errors.FirstLine(e), isRefusal: true);
        }
    }

    /// <summary>Replaces a pool that cannot connect, if the file has another login by now.</summary>
    /// <returns>Whether there is a newer pool.</returns>
    private bool TryRenewLogin(NpgsqlDataSource failed)
    {
        lock (_renewing)
        {
            var settings = Address.Settings;
            if (Address.Reread?.Invoke() is PostgresAddress { Settings: var latest }
                && (latest.Username, latest.Password) != (settings.Username, settings.Password))
            {
                settings.Username = latest.Username;
                settings.Password = latest.Password;

                // Statements may still use the old pool, so it only closes its connections.
                var old = _pool;
                _pool = Address.CreatePool();
                old.Clear();
            }

            return _pool != failed;
        }
    }

    private IOException Explain(Exception e) => e switch
    {
        { InnerException: TimeoutException } => Address.Failure("it does not answer"),
        { InnerException: AuthenticationException tls } when tls.Message.Contains("remote certificate", StringComparison.Ordinal) =>
            Address.Failure("its certificate is not from a trusted authority, has expired, or is for another name; check sslrootcert and sslmode", isRefusal: true),
        _ => Address.Failure(
            Errors.FirstLine(e.GetBaseException()),
            isRefusal: e.InnerException is AuthenticationException or FileNotFoundException or CryptographicException
                || e.Message.Contains("password", StringComparison.Ordinal) || e.Message.StartsWith("SSL connection requested", StringComparison.Ordinal)),
    };
}
