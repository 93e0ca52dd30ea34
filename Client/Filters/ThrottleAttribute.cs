namespace Throttle.Client.Filters;

/// <summary>
/// Limits the calls of a grain method by a rule. A refused call does not run, and its caller gets a <see cref="Core.ThrottleRefusedException"/>. The
/// silo needs <c>AddThrottleCallFilter()</c>.
/// </summary>
/// <remarks>
/// The first attribute found applies: on the method of the class, on the method of the interface, on the class, on the interface. By default the
/// key of the bucket is the key of the grain. A call under a <c>concurrency</c> rule holds its place until it ends.
/// On <c>ReceiveReminder</c>, it skips the refused ticks. It does not limit stream handlers or timers, and the start warns of that.
/// </remarks>
/// <param name="rule">The id of the rule.</param>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Class | AttributeTargets.Interface)]
public sealed class ThrottleAttribute(string rule) : Attribute
{
    /// <summary>The id of the rule.</summary>
    public string Rule { get; } = rule;

    /// <summary>One key for all calls, whichever grain they reach. With a remote throttle, give "" for a rule without key attributes.</summary>
    public string? Key { get; init; }

    /// <summary>The parameter whose value is the key: a text, or a formattable value such as a number. Calls with null share one bucket.</summary>
    public string? KeyParameter { get; init; }

    /// <summary>The entry of the <see cref="RequestContext"/> whose value is the key. Calls without it share one bucket.</summary>
    public string? KeyContext { get; init; }

    /// <summary>
    /// Parameters whose values go to the rule as attributes of the same names, such as its plan or its cost. They are texts or formattable values,
    /// and null is an empty text. Attributes do not change the key.
    /// </summary>
    public string[] AttributeParameters { get; init; } = [];

    /// <summary>Entries of the <see cref="RequestContext"/> that go to the rule as attributes of the same names. A missing one is an empty text.</summary>
    public string[] AttributeContexts { get; init; } = [];

    /// <summary>Attributes that are the same for all calls, each written as <c>name=value</c>.</summary>
    public string[] Attributes { get; init; } = [];

    /// <summary>The cost of a call, 1 or more; 1 by default.</summary>
    public long Cost { get; init; } = 1;

    /// <summary>The longest wait for permits, such as <c>2s</c>; none by default. A grain that is not reentrant takes no other call meanwhile.</summary>
    public string? MaxWait { get; init; }
}
