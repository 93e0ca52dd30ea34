using System.Reflection;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using Orleans.Storage;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;

namespace Throttle.Silo.Backups;

/// <summary>Reads the records that an own silo has written to Redis as JSON, as if they were binary.</summary>
internal sealed class JsonRecords(IRecords inner) : IRecords
{
#pragma warning disable CA2326, CA2327, CA2328 // The binder allows only Throttle's own types.
    private static readonly JsonSerializerSettings Settings = new()
    {
        TypeNameHandling = TypeNameHandling.All,
        PreserveReferencesHandling = PreserveReferencesHandling.Objects,
        ConstructorHandling = ConstructorHandling.AllowNonPublicDefaultConstructor,
        DateParseHandling = DateParseHandling.None,
        SerializationBinder = new OwnTypes(),
    };
#pragma warning restore CA2326, CA2327, CA2328

    // Orleans encodes a record by its declared type.
    private static readonly MethodInfo Write = typeof(RecordCodec).GetMethod(nameof(RecordCodec.Write))!;

    private readonly RecordCodec _codec = new(OfflineStore.Serializer, Reader);

    /// <summary>Reads the JSON of Orleans' default serializer, and that of System.Text.Json. It cannot write.</summary>
    public static IGrainStorageSerializer Reader { get; } = new RecordReader();

    /// <summary>Whether a value starts like a JSON object. No binary record does.</summary>
    public static bool IsJson(RawRecord raw) => raw.Value is [(byte)'{', (byte)'"' or (byte)'\r' or (byte)'\n', ..];

    public async Task<RawRecord?> ReadAsync(RecordName name) => await inner.ReadAsync(name).ConfigureAwait(false) is { } raw ? ToBinary(raw) : null;

    public async Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count)
    {
        var page = await inner.ScanAsync(prefix, cursor, count).ConfigureAwait(false);
        return new([.. page.Records.Select(ToBinary)], page.Next);
    }

    public Task<string?> WriteAsync(RecordName name, string? expected, byte[] value) => throw new NotSupportedException();

    public Task<bool> DeleteAsync(RecordName name, string expected) => throw new NotSupportedException();

    /// <summary>Returns the record unchanged if it is no JSON, or cannot be read.</summary>
    private RawRecord ToBinary(RawRecord raw)
    {
        if (!IsJson(raw) || _codec.Read(raw) is not { } record)
        {
            return raw;
        }

        var write = Write.MakeGenericMethod(record.GetType());
        return raw with { Value = (byte[])write.Invoke(_codec, [raw.Name, record])! };
    }

    private sealed class RecordReader : IGrainStorageSerializer
    {
        // Fields that another serializer has renamed must not pass for an empty record.
        private static readonly JsonSerializerSettings Strict = new(Settings) { MissingMemberHandling = MissingMemberHandling.Error };

        public BinaryData Serialize<T>(T? input) => throw new NotSupportedException();

        public T? Deserialize<T>(BinaryData input)
        {
            var text = input.ToString();
            var namesTypes = text.Contains("\"$type\"", StringComparison.Ordinal);
            return JsonConvert.DeserializeObject<T>(text, namesTypes ? Settings : Strict);
        }
    }

    private sealed class OwnTypes : DefaultSerializationBinder
    {
        private static readonly Assembly[] Assemblies = [typeof(BucketRecord).Assembly, typeof(LimitWire).Assembly];

        public static bool Has(Type type) => type.IsArray
            ? Has(type.GetElementType()!)
            : type.IsPrimitive || type == typeof(string) || type == typeof(Dictionary<string, long>)
                || (type.IsDefined(typeof(GenerateSerializerAttribute), inherit: false) && Array.IndexOf(Assemblies, type.Assembly) >= 0);

        public override Type BindToType(string? assemblyName, string typeName) =>
            assemblyName is "Throttle.Grains" or "Throttle.Grains.Interfaces" or "System.Private.CoreLib"
            && base.BindToType(assemblyName, typeName) is var type && Has(type)
                ? type
                : throw new JsonSerializationException("The record names a type that is not Throttle's.");
    }
}
