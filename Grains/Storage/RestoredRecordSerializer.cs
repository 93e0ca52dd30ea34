using Orleans.Serialization;
using Orleans.Serialization.Buffers;
using Orleans.Storage;

namespace Throttle.Grains.Storage;

/// <summary>Writes the application's format, and also reads the binary records of an import.</summary>
internal sealed class RestoredRecordSerializer(IGrainStorageSerializer own, Serializer binary) : IGrainStorageSerializer
{
    /// <summary>The serializer that the application has chosen.</summary>
    public IGrainStorageSerializer Own => own;

    public BinaryData Serialize<T>(T? input) => own.Serialize(input);

    public T? Deserialize<T>(BinaryData input)
    {
        // The application's own grains may use the same provider.
        var isRecord = typeof(T).Assembly == typeof(BucketRecord).Assembly;
        return isRecord && TryReadBinary<T>(input) is { } record ? record : own.Deserialize<T>(input);
    }

    private T? TryReadBinary<T>(BinaryData input)
    {
        if (!RecordChecksum.TryOpenUnverified(input, out var payload))
        {
            return default;
        }

        try
        {
            using var session = binary.SessionPool.GetSession();
            var reader = Reader.Create(payload, session);
            var record = binary.Deserialize<T, SpanReaderInput>(ref reader);
            return reader.Position == payload.Length ? record : default;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // An encrypted value can look binary by chance.
            return default;
        }
    }
}
