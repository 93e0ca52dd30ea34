using System.Reflection;
using System.Text;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;

namespace Throttle.Silo.Backups;

/// <summary>Reads the records that an own silo has written to Redis with Orleans' default serializer, as if they were binary. Servers cannot.</summary>
internal sealed class JsonRecords(IRecords inner, RecordCodec codec) : IRecords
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
        try
        {
            return IsJson(raw) && JsonConvert.DeserializeObject(Encoding.UTF8.GetString(raw.Value), Settings) is { } record && OwnTypes.Has(record.GetType())
                ? raw with { Value = (byte[])Write.MakeGenericMethod(record.GetType()).Invoke(codec, [raw.Name, record])! }
                : raw;
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            return raw;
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
