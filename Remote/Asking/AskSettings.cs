using System.Net.Security;
using Grpc.Core;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote.Asking;

/// <summary>What all streams of one client have in common.</summary>
/// <param name="Timeout">The longest wait for an answer, beyond the wait that a request accepts.</param>
/// <param name="KeepAliveInterval">The time between the pings that keep a proxy from closing a stream.</param>
/// <param name="Time">The clock of time-outs and pauses.</param>
/// <param name="SslOptions">How to encrypt connections with https.</param>
/// <param name="Headers">Returns the metadata of a new stream.</param>
/// <param name="TakeRules">Receives the rules that fail closed.</param>
/// <param name="NoteNewServer">Is called when a stream may lead to another server than before. It must not block.</param>
internal sealed record AskSettings(
    TimeSpan Timeout,
    TimeSpan KeepAliveInterval,
    TimeProvider Time,
    SslClientAuthenticationOptions SslOptions,
    Func<Metadata> Headers,
    Action<Wire.FailClosedRules> TakeRules,
    Action NoteNewServer)
{
    /// <summary>
    /// The silence after which a stream is given up. It is longer than a time-out, so that a pause of the server costs no waiting
    /// caller its place.
    /// </summary>
    public TimeSpan Patience => Timeout + TimeSpan.FromSeconds(5);
}
