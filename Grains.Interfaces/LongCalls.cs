namespace Throttle.Grains.Interfaces;

/// <summary>The calls that a grain keeps open on purpose, for 15 seconds at most.</summary>
internal static class LongCalls
{
    /// <summary>Their response time-out, whichever one the application has chosen for its own calls. It is Orleans' default.</summary>
    public const string Timeout = "00:00:30";
}
