namespace Throttle.Grains.Stores;

/// <summary>A store answers, but cannot be used as configured, for example with this password. Waiting does not help.</summary>
internal sealed class StoreRefusedException(string message) : IOException(message);
