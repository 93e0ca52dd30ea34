using System.ComponentModel;
using System.Globalization;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>Reads <c>s</c> and <c>petite</c> beside the declared names.</summary>
public sealed class ShirtSizeConverter() : EnumConverter(typeof(ShirtSize))
{
    public override object? ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
        value is "s" or "petite" ? ShirtSize.Small : base.ConvertFrom(context, culture, value);
}
