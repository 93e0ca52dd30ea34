using System.ComponentModel;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>An enum whose values have further names.</summary>
[TypeConverter(typeof(ShirtSizeConverter))]
public enum ShirtSize
{
    Small,
    Large,
}
