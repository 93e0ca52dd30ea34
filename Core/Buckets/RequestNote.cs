using System.Buffers.Binary;
using System.ComponentModel;
using System.Security.Cryptography;

namespace Throttle.Core.Buckets;

/// <summary>The note that a bucket keeps of a request with an id. The hashes are the same in every process.</summary>
/// <param name="Id">Part of the hash of the id.</param>
/// <param name="Content">Part of the hash of the attributes, the cost, the rule and the key. They must be the same when the request is repeated.</param>
/// <param name="Units">The request's cost, before each rule multiplies it.</param>
/// <param name="LifeTicks">How long to remember the request after its delay, in ticks.</param>
/// <param name="ReturnsAtEnd">Whether the permits come back at the end of this time; see <see cref="OnExpiry.Return"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RequestNote(Guid Id, long Content, long Units, long LifeTicks, bool ReturnsAtEnd)
{
    // Two processes begin so far apart that their numbers practically never meet.
    private const ulong MostCalls = 1UL << 32;

    // Distinguishes the calls of all processes.
    private static long _lastCall = BinaryPrimitives.ReadInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(long)));

    /// <summary>The number of the last call that this process has begun.</summary>
    internal static long LastCall => Interlocked.Read(ref _lastCall);

    /// <summary>
    /// The same number in all messages of one call, which grows with each call of a process. A message can arrive so late that its request has been
    /// sent again, answered and settled. The number distinguishes it from a new call with the same id.
    /// </summary>
    public long Call { get; init; }

    /// <summary>The random number with which the request can be settled; empty if its id is enough for that, as in version 0.1.0.</summary>
    internal Guid Secret { get; init; }

    /// <summary>Whether the caller means to settle the request; see <see cref="RequestId.IsHold"/>.</summary>
    internal bool IsHold { get; init; }

    /// <summary>Returns the number for a new call.</summary>
    internal static long NextCall() => Interlocked.Increment(ref _lastCall);

    /// <summary>Returns the note for another call with the same request.</summary>
    internal RequestNote Again() => this with { Call = NextCall() };

    /// <summary>Whether a call is another one itself, or a later call of the same process.</summary>
    internal static bool IsSameOrAfter(long call, long other) => unchecked((ulong)(call - other)) < MostCalls;

    /// <summary>Returns the note of a request that has an id.</summary>
    /// <exception cref="ArgumentException">The id is out of range.</exception>
    internal static RequestNote Of(in ThrottleRequest request)
    {
        var id = request.Id!;
        id.Check();
        return new(IdOf(id.Text), RequestHashes.OfContent(request), request.Cost, id.Lifetime.Ticks, id.OnExpiry == OnExpiry.Return)
        {
            Call = NextCall(),
            Secret = id.HasDerivedHold ? default : RequestHashes.NextSecret(),
            IsHold = id.MayBeSettled,
        };
    }

    /// <summary>Returns the <see cref="Id"/> of a request.</summary>
    internal static Guid IdOf(string id) => RequestHashes.Of(id).First;

    /// <summary>Returns the id of a receipt. It is the other half of the hash, so that no request can occupy the id of a purchase.</summary>
    internal static Guid ReceiptId(string kind, string id) => RequestHashes.Of($"{kind}\n{id}").Second;
}
