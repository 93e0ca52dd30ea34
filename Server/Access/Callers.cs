using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Throttle.Core.Budgets;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Server.Access;

/// <summary>
/// Identifies callers by their tokens. An address that sends many wrong tokens must wait, and during this time not even a right admin token is
/// accepted. Otherwise the answer would still tell whether a guess was right. Nobody can guess a generated token, so those are always accepted:
/// all callers behind a proxy have one address, and one of them must not lock out the others.
/// </summary>
/// <param name="adminToken">Returns the admin token; null if there is none.</param>
/// <param name="source">The tokens of a file; null without a file.</param>
/// <param name="time">The time provider for the waits.</param>
internal sealed class Callers(Func<string?> adminToken, TokenSource? source, TimeProvider time) : IDisposable
{
    private const string WrongTokens = "wrong-tokens";
    private const int IPv6PrefixBytes = 8;

    private const int MaxGuesses = 10;

    // The guesses of further addresses are not counted, so that an attacker with many addresses cannot use up the memory.
    private static readonly int MaxAddresses = MemoryBudget.FitCache(200_000, bytesEach: 150);

    private readonly LocalThrottle _wrong = new(
        [LimitBy.TokenBucket(WrongTokens, MaxGuesses, "10/m", "ip")], new LocalThrottleOptions { TimeProvider = time });

    private HashedToken? _admin;

    /// <summary>The number of addresses that have sent wrong tokens within the last minute.</summary>
    internal long WatchedAddresses => _wrong.BucketCount;

    /// <summary>Whether the server has tokens, so that callers need one.</summary>
    public bool HaveTokens => source is not null || adminToken() is not null;

    /// <summary>Checks a token that a caller has sent.</summary>
    /// <param name="given">The token.</param>
    /// <param name="from">The caller's address; null if it has none.</param>
    public CallerCheck Check(string given, IPAddress? from) =>
        AccessToken.IsGenerated(given) && Current(AccessToken.HashOf(given)) is { } token ? new(token) : Check(given, from, text => Current(AccessToken.HashOf(text)));

    /// <summary>Returns the token with this hash as it is now; null if it has expired or was revoked, or if there is none.</summary>
    public AccessToken? Current(string hash) => AdminToken() is { } admin && CryptographicOperations.FixedTimeEquals(MemoryMarshal.AsBytes(hash.AsSpan()), MemoryMarshal.AsBytes(admin.Hash.AsSpan())) ? admin
        : source?.Find(hash) is { } token && !(token.Until <= time.GetUtcNow()) ? token
        : null;

    /// <summary>Checks a token of another kind, with the same protection against guessing.</summary>
    public CallerCheck Check(string given, IPAddress? from, Func<string, AccessToken?> find)
    {
        var (guesses, key) = (_wrong.For(WrongTokens), KeyOf(from));
        var left = guesses.Acquire(key, 0).Remaining;
        if (left == 0 && guesses.Acquire(key) is { IsAllowed: false, RetryAfterTicks: var wait })
        {
            return new(null, Ticks.ToTimeSpan(wait));
        }

        if (find(given) is { } token)
        {
            return new(token);
        }

        if (left < MaxGuesses || _wrong.BucketCount < MaxAddresses)
        {
            guesses.Acquire(key);
        }

        return default;
    }

    /// <summary>
    /// Returns a token for all operations with this name, if the given text equals it; otherwise null. The time that the comparison takes
    /// reveals nothing about the token.
    /// </summary>
    public static AccessToken? Compare(string given, string? token, string name) =>
        token is not null && CryptographicOperations.FixedTimeEquals(SHA256.HashData(Encoding.UTF8.GetBytes(given)), SHA256.HashData(Encoding.UTF8.GetBytes(token)))
            ? new(name, AccessScopes.Admin, "")
            : null;

    public void Dispose() => _wrong.Dispose();

    private AccessToken? AdminToken()
    {
        if (adminToken() is not { } text)
        {
            return null;
        }

        // The admin token seldom changes, and a connection checks its token before every command.
        var known = Volatile.Read(ref _admin);
        if (known is null || !ReferenceEquals(known.Text, text))
        {
            Volatile.Write(ref _admin, known = new(text, new(AccessToken.AdminName, AccessScopes.Admin, AccessToken.HashOf(text))));
        }

        return known.Token;
    }

    /// <summary>Returns the key of an address. One customer usually has a whole block of IPv6 addresses.</summary>
    private static string KeyOf(IPAddress? from)
    {
        var address = from is { IsIPv4MappedToIPv6: true } ? from.MapToIPv4() : from;
        return address is { AddressFamily: AddressFamily.InterNetworkV6 }
            ? Convert.ToHexString(address.GetAddressBytes().AsSpan(0, IPv6PrefixBytes))
            : address?.ToString() ?? "";
    }

    private sealed record HashedToken(string Text, AccessToken Token);
}
