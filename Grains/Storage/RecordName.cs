using System.Collections.Concurrent;
using System.Text;
using System.Text.Unicode;

namespace Throttle.Grains.Storage;

/// <summary>Identifies a record, in the same way in every store.</summary>
/// <param name="State">The kind of record, such as <c>bucket</c>. It contains no slash.</param>
/// <param name="Type">The type of the grain, such as <c>throttle-token-bucket</c>. It contains no slash.</param>
/// <param name="Key">The whole key of the grain, such as <c>per-client/42</c>.</param>
internal readonly record struct RecordName(string State, string Type, string Key)
{
    /// <summary>The size of a buffer for <see cref="ToUtf8"/> that fits on the stack and holds most names.</summary>
    public const int UsualBytes = 256;

    private static readonly ConcurrentDictionary<GrainType, string> TypeNames = [];

    public GrainId GrainId => GrainId.Create(Type, Key);

    public static RecordName Of(string state, GrainId grain) =>
        new(state, TypeNames.GetOrAdd(grain.Type, static type => type.ToString()!), grain.Key.ToString()!);

    /// <summary>Reads the text of <see cref="ToString"/>. The parts that a damaged text lacks are empty.</summary>
    public static RecordName Parse(string text)
    {
        var parts = text.Split('/', 3);
        return new(parts[0], parts.ElementAtOrDefault(1) ?? "", parts.ElementAtOrDefault(2) ?? "");
    }

    /// <summary>Returns the text of <see cref="ToString"/> in UTF-8: in the buffer if it fits, and otherwise in a new array.</summary>
    public ReadOnlySpan<byte> ToUtf8(Span<byte> buffer) =>
        Utf8.TryWrite(buffer, $"{State}/{Type}/{Key}", out var length) ? buffer[..length] : Encoding.UTF8.GetBytes(ToString());

    public override string ToString() => $"{State}/{Type}/{Key}";
}
