using System.Globalization;
using System.Text.Json.Nodes;
using Throttle.Core.Time;

namespace Throttle.Core.Fields;

/// <summary>An instant, or null.</summary>
internal sealed class InstantKind : FieldKind<DateTimeOffset?>
{
    private const string Example = "2026-01-01T18:00:00Z";

    public override string Type => "instant";

    public override string Advice => $"use an instant with Z or an offset, such as {Example}";

    /// <summary>Returns an instant as <see cref="Read"/> accepts it: <c>2026-01-01T18:00:00Z</c>.</summary>
    public static string Format(DateTimeOffset instant) => instant.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture);

    public override DateTimeOffset? Read(MapReader from, string name, FieldNode node, DateTimeOffset? standIn)
    {
        if (from.Text(name, node) is not { } text)
        {
            return standIn;
        }

        if (InstantText.TryParse(text, out var instant))
        {
            return instant;
        }

        from.Fault(name, $"'{name}' is '{ShownText.Of(text)}'; {Advice}.");
        return standIn;
    }

    public override JsonNode? Write(DateTimeOffset? value) => Show(value);

    public override string? Show(DateTimeOffset? value) => value is { } instant ? Format(instant) : null;

    public override void Check(string path, string name, DateTimeOffset? value, Action<string, string> add)
    {
    }

    public override void Pack(DateTimeOffset? value, PackWriter to) => to.Add(value?.UtcTicks ?? 0);

    public override DateTimeOffset? Unpack(PackReader from, DateTimeOffset? standIn) =>
        !from.TryNumber(out var ticks) ? standIn
        : ticks == 0 ? null
        : ticks is > 0 and <= Ticks.MaxInstant ? new DateTimeOffset(ticks, TimeSpan.Zero)
        : throw new FormatException($"{ticks} is not an instant; use 0 to {Ticks.MaxInstant}.");

    public override JsonObject Schema() => new() { ["type"] = "string", ["format"] = "date-time", ["examples"] = new JsonArray(Example) };
}
