namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The client side of a column. It asks as the manual shows, and obeys the answer.</summary>
internal interface IWayIn
{
    /// <summary>Completes when the caller was refused, or has left the <see cref="ProtectedHandler"/>. Any other end throws.</summary>
    Task CallAsync(Caller caller);
}
