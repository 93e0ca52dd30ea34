using Throttle.Core;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>One request, in terms that every way in can express.</summary>
/// <param name="User">The attribute <c>user</c>.</param>
internal sealed record Caller(string User)
{
    /// <summary>The longest wait of a caller that <see cref="Waits"/>. It is the default of outgoing calls.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(30);

    /// <summary>The attribute <c>plan</c>; null for none.</summary>
    public string? Plan { get; init; }

    /// <summary>The attribute <c>words</c>; null for none.</summary>
    public string? Words { get; init; }

    /// <summary>Whether it asks only <see cref="Row.FirstRule"/>, by name.</summary>
    public bool NamesRule { get; init; }

    /// <summary>Whether it accepts a wait for permits.</summary>
    public bool Waits { get; init; }

    /// <summary>The seconds that its handler takes.</summary>
    public int WorkSeconds { get; init; }

    public string? Rule => NamesRule ? Row.FirstRule : null;

    public TimeSpan MaxWait => Waits ? LongestWait : TimeSpan.Zero;

    public IEnumerable<(string Name, string Value)> Attributes
    {
        get
        {
            yield return ("user", User);
            if (Plan is not null)
            {
                yield return ("plan", Plan);
            }

            if (Words is not null)
            {
                yield return ("words", Words);
            }
        }
    }

    public ThrottleRequest Request => new([.. Attributes], MaxWait: MaxWait) { Rule = Rule };
}
