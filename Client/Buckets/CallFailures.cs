using Orleans.Runtime.Messaging;
using Throttle.Core.Failures;

namespace Throttle.Client.Buckets;

/// <summary>
/// Decides what happens after a call to a bucket throws. Depending on the type of the exception, the call is retried, or the rule's
/// <c>on-error</c> decides at once.
/// </summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>Exception</term><description>Result</description></listheader>
/// <item>
/// <term><see cref="OperationCanceledException"/>, after the caller's own token was cancelled</term>
/// <description>The caller receives the exception.</description>
/// </item>
/// <item>
/// <term><see cref="OperationCanceledException"/> of the deadline, <see cref="TimeoutException"/></term>
/// <description><c>on-error</c>. The bucket may have taken the permits; see <see cref="LateGrants"/>. A call that does no
/// harm twice, such as a request with an id, has three attempts until the deadline.</description>
/// </item>
/// <item>
/// <term><see cref="OrleansMessageRejectionException"/>, <see cref="GatewayTooBusyException"/>,
/// <see cref="ConnectionFailedException"/></term> <description>The call did not reach the bucket. It is retried at growing, random
/// intervals until the deadline; then <c>on-error</c>. A failed connection affects one silo, and the next attempt goes to
/// another.</description>
/// </item>
/// <item>
/// <term><see cref="SiloUnavailableException"/>, <see cref="ObjectDisposedException"/></term>
/// <description>As above. Permits that the lost silo granted are lost with it, so the call may be retried, unless it gives permits back
/// without a receipt, or spends a balance without an id. A
/// silo that ends before its grains answers with the second exception. A disposed client throws the second one, too, and does not
/// retry.</description>
/// </item>
/// <item>
/// <term><see cref="LimitExceededException"/></term>
/// <description><c>on-error</c> at once: the queue in front of the bucket is full, and a retry would not make it shorter.</description>
/// </item>
/// <item>
/// <term><see cref="ClientNotAvailableException"/></term>
/// <description><c>on-error</c> at once: this process is not connected to the cluster.</description>
/// </item>
/// <item>
/// <term>Anything else</term>
/// <description><c>on-error</c> at once.</description>
/// </item>
/// </list>
/// <para>If the bucket's silo does not answer any calls, <c>on-error</c> decides at once about new ones; see <see cref="OwnerCircuits"/>.</para>
/// <para>Each use of <c>on-error</c> is logged as a warning, at most once a minute for each type of exception. The caller receives only a
/// <see cref="FailureReason"/> and the id of the log line.</para>
/// <para>A caller that waits in a queue is retried for as long as it would wait. If it already knows the instant of its turn, it proceeds
/// at this instant even if its bucket is unreachable.</para>
/// </remarks>
public static class CallFailures
{
    /// <summary>The message with which a bucket refuses a call before it does anything. Released silos send it, so it must not change.</summary>
    internal const string NotTheOwner = "The silo has lost its place in the cluster, so other silos may own its buckets.";

    /// <summary>Returns the meaning of an exception that is not the caller's own cancellation.</summary>
    public static CallFailure Of(Exception thrown) => thrown switch
    {
        OperationCanceledException or TimeoutException => CallFailure.NoAnswer,
        SiloUnavailableException { Message: NotTheOwner } => CallFailure.NotDelivered,
        SiloUnavailableException or ObjectDisposedException => CallFailure.OwnerLost,
        OrleansMessageRejectionException or GatewayTooBusyException or ConnectionFailedException => CallFailure.NotDelivered,
        LimitExceededException => CallFailure.Overloaded,
        ClientNotAvailableException => CallFailure.NotConnected,
        _ => CallFailure.Thrown,
    };

    /// <summary>Whether an exception shows that its call has not run.</summary>
    internal static bool IsRejection(Exception thrown) =>
        Of(thrown) is CallFailure.NotDelivered or CallFailure.Overloaded or CallFailure.NotConnected;

    /// <summary>Returns the reason that the caller receives.</summary>
    public static FailureReason ReasonOf(CallFailure failure) => failure switch
    {
        CallFailure.NotDelivered or CallFailure.OwnerLost => FailureReason.OwnerUnreachable,
        CallFailure.Overloaded => FailureReason.Overloaded,
        CallFailure.NoAnswer => FailureReason.NoAnswer,
        CallFailure.NotConnected => FailureReason.NotConnected,
        _ => FailureReason.Internal,
    };
}
