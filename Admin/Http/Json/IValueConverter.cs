namespace Throttle.Server.Http;

/// <summary>Describes the values that a converter accepts.</summary>
internal interface IValueConverter
{
    /// <summary>The allowed values, for error messages.</summary>
    string Allowed { get; }
}
