using Grpc.Core;
using Throttle.Core;
using Throttle.Core.Outlines;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <content>Lets the server compare the endpoints of an application with its rules.</content>
public sealed partial class RemoteThrottle
{
    private readonly RuleChanges _changes = new();

    /// <inheritdoc/>
    Task IRemoteThrottle.NextRuleChange => _changes.Next;

    /// <inheritdoc/>
    async Task<OutlineFindings?> IRemoteThrottle.CompareAsync(ApplicationOutline outline, CancellationToken cancellationToken)
    {
        var message = OutlineMessages.MessageOf(outline);
        var bytes = message.CalculateSize();
        if (bytes > MaxMessageBytes)
        {
            throw new ArgumentException($"The message with the endpoints is {bytes} bytes long; use 0 to {MaxMessageBytes}.");
        }

        var (answer, _) = await TryCallAsync(Compare, isRepeatable: true, cancellationToken).ConfigureAwait(false);
        if (answer is null)
        {
            return null;
        }

        var skipped = answer.Skipped.Select(one => (one.Page, one.Rule)).ToHashSet();
        return new(answer.Warnings, skipped);

        AsyncUnaryCall<Wire.CompareEndpointsResponse> Compare(Wire.Throttle.ThrottleClient server, CallOptions options)
        {
            var call = server.CompareEndpointsAsync(message, options);
            return new(EmptyIfUnimplementedAsync(call), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
        }
    }

    /// <summary>A server of 0.4.0 lacks the method. That is no outage, so it must not be logged as one.</summary>
    private static async Task<Wire.CompareEndpointsResponse> EmptyIfUnimplementedAsync(AsyncUnaryCall<Wire.CompareEndpointsResponse> call)
    {
        try
        {
            return await call.ResponseAsync.ConfigureAwait(false);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            return new();
        }
    }
}
