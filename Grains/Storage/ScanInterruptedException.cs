namespace Throttle.Grains.Storage;

/// <summary>Records have moved within the store, so that a scan could miss some. It has to begin again.</summary>
internal sealed class ScanInterruptedException(string message) : IOException(message);
