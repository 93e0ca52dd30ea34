namespace Throttle.AspNetCore.Requests;

/// <summary>The attributes that the requests of one application, or of one URL of a proxy, can have.</summary>
/// <param name="Names">The attributes that the settings provide. A single request may lack them.</param>
/// <param name="FixOf">Returns the setting that provides a missing attribute, as the second half of a sentence.</param>
internal sealed record AttributeSource(IReadOnlySet<string> Names, Func<string, string> FixOf)
{
    /// <summary>Whether code may add an attribute to some requests, so that a single request proves nothing.</summary>
    public Func<string, bool> MayAdd { get; init; } = _ => false;

    /// <summary>Whether code has named an attribute, but had no value for it.</summary>
    public Func<string, bool> HasNamed { get; init; } = _ => false;

    /// <summary>Whether code in another process adds attributes, so that <see cref="HasNamed"/> cannot know them.</summary>
    public Func<bool> HasUnknownNames { get; init; } = () => false;

    /// <summary>Whether others may ask the same rules, with attributes of their own.</summary>
    public Func<bool> HasOtherCallers { get; init; } = () => true;
}
