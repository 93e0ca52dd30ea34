namespace Throttle.Server.Replay;

/// <summary>A JSON line is wrong; the message gives the reason.</summary>
internal sealed class JsonLineException(string message) : Exception(message);
