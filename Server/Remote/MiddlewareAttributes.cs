using System.Collections.Concurrent;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Outlines;
using Throttle.Core.Rules;

namespace Throttle.Server.Remote;

/// <summary>The attributes of callers that ignore a spelling. That is the middleware, which does not know the rules of a server.</summary>
internal sealed class MiddlewareAttributes
{
    private const int MostNames = 1_000;

    private readonly ConcurrentDictionary<string, bool> _announced = new(StringComparer.Ordinal);
    private volatile bool _hasCode;
    private volatile bool _hasLearned;

    public MiddlewareAttributes()
    {
        HashSet<string> names = [AttributeNames.Ip, AttributeNames.Method, AttributeNames.Path, AttributeNames.Host, AttributeNames.Route];
        var source = new AttributeSource(names, attribute => $"in the application, {RequestCheck.FixOf(attribute)}")
        {
            MayAdd = _ => true,
            HasNamed = IsNamed,
            HasUnknownNames = () => _hasCode,
        };
        Describe = _ => source;
    }

    /// <summary>Describes the source for a <see cref="SetupLog"/>.</summary>
    public Func<RuleSet, AttributeSource> Describe { get; }

    /// <summary>Notes the attributes that an application has for some of its requests.</summary>
    public void Learn(ApplicationOutline outline)
    {
        if (outline.HasAttributeCode)
        {
            _hasCode = true;
        }

        foreach (var name in outline.Attributes.TakeWhile(_ => _announced.Count < MostNames))
        {
            _announced[name] = true;
        }

        _hasLearned = true;
    }

    /// <summary>An application of 0.4.0 names no attributes, and may have users.</summary>
    private bool IsNamed(string name) => _announced.ContainsKey(name) || (name == AttributeNames.User && !_hasLearned);
}
