using Throttle.Client;
using Throttle.Core.Failures;
using Throttle.Grains.Rules;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;

namespace Throttle.Grains.Hosting;

/// <summary>Reads one small record. Checks that overlap share a read, so that a store that does not answer gets no more than one.</summary>
internal sealed class StorageProbe(SiloContext context) : IStorageProbe
{
    private readonly Lock _lock = new();
    private Task<Failure?>? _reading;

    public bool IsInDoubt => _reading is not (null or { IsCompletedSuccessfully: true, Result: null });

    public Task<Failure?> CheckAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            _reading = _reading is { IsCompleted: false } ? _reading : ReadAsync();
            return _reading.UntilTimeoutAsync(context, cancellationToken).AsTask();
        }
    }

    private async Task<Failure?> ReadAsync()
    {
        try
        {
            var name = RecordNames.Floor;
            await new RecordStore<VersionFloorRecord>(context.Storage, name.State, name.GrainId, static (_, _) => false).ReadAsync().ConfigureAwait(false);
            return null;
        }
        catch (Exception e)
        {
            return context.Failures.Tell(FailureReason.Storage, "The record of the health check", e);
        }
    }
}
