using System.Globalization;
using System.Text.Json.Nodes;
using Throttle.Core.Fields;
using Throttle.Core.Limiters;

namespace Throttle.Core.Rules.Fields;

/// <summary>Whether clients take permits ahead: <c>auto</c>, <c>off</c>, or a number of permits.</summary>
internal sealed class PrefetchKind : FieldKind<Prefetch>
{
    private const string Auto = "auto";
    private const string Off = "off";

    public override string Type => "prefetch";

    public override string Range => $"{Auto}, {Off}, or 1 to {Limits.MaxPermits}";

    public override string Advice => $"use {Range}";

    public override Prefetch Read(MapReader from, string name, FieldNode node, Prefetch standIn)
    {
        switch (from.Text(name, node))
        {
            case null:
                return standIn;
            case Auto:
                return Prefetch.Auto;
            case Off:
                return Prefetch.Off;
            case var text when WholeNumbers.TryParse(text, out var permits) && permits is > 0 and <= Limits.MaxPermits:
                return new(permits);
            case var text:
                from.Fault(name, $"'{name}' is '{ShownText.Of(text)}'; {Advice}.{Nearest.Hint(text, [Auto, Off])}");
                return standIn;
        }
    }

    public override JsonNode Write(Prefetch value) => value.Permits is > 0 and var permits ? permits : Show(value);

    public override string Show(Prefetch value) => value.Permits switch
    {
        null => Auto,
        0 => Off,
        { } permits => permits.ToString(CultureInfo.InvariantCulture),
    };

    public override void Check(string path, string name, Prefetch value, Action<string, string> add)
    {
        if (value.Permits is < 0 or > Limits.MaxPermits)
        {
            add(path, $"{name} is {value.Permits}; {Advice}");
        }
    }

    public override void Pack(Prefetch value, PackWriter to) => to.Add(value.Permits ?? -1);

    public override Prefetch Unpack(PackReader from, Prefetch standIn) =>
        !from.TryNumber(out var permits) ? standIn : permits < 0 ? Prefetch.Auto : new(permits);

    public override JsonObject Schema() => new()
    {
        ["oneOf"] = new JsonArray(
            new JsonObject { ["type"] = "string", ["enum"] = new JsonArray(Auto, Off) },
            new JsonObject { ["type"] = "integer", ["format"] = "int64", ["minimum"] = 1, ["maximum"] = Limits.MaxPermits }),
    };
}
