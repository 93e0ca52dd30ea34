using System.Globalization;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>A strongly typed id, such as <c>T-7</c>.</summary>
public readonly record struct TicketId(int Number)
{
    public static bool TryParse(string? text, IFormatProvider? provider, out TicketId id)
    {
        var isNumber = int.TryParse(text?.TrimStart('T', 't', '-'), provider, out var number);
        id = new(number);
        return isNumber;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"T-{Number}");
}
