namespace Throttle.Grains.Storage;

/// <summary>Identifies a record, in the same way in every store.</summary>
/// <param name="State">The kind of record, such as <c>bucket</c>. It contains no slash.</param>
/// <param name="Type">The type of the grain, such as <c>throttle-token-bucket</c>. It contains no slash.</param>
/// <param name="Key">The whole key of the grain, such as <c>per-client/42</c>.</param>
internal readonly record struct RecordName(string State, string Type, string Key)
{
    public GrainId GrainId => GrainId.Create(Type, Key);

    public static RecordName Of(string state, GrainId grain) => new(state, grain.Type.ToString()!, grain.Key.ToString()!);

    /// <summary>Reads the text of <see cref="ToString"/>. The parts that a damaged text lacks are empty.</summary>
    public static RecordName Parse(string text)
    {
        var parts = text.Split('/', 3);
        return new(parts[0], parts.ElementAtOrDefault(1) ?? "", parts.ElementAtOrDefault(2) ?? "");
    }

    public override string ToString() => $"{State}/{Type}/{Key}";
}
