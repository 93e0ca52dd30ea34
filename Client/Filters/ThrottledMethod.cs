using System.Globalization;
using System.Reflection;
using Orleans.Serialization.Invocation;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Client.Filters;

/// <summary>A grain method with its checked <see cref="ThrottleAttribute"/>.</summary>
internal sealed class ThrottledMethod
{
    /// <summary>The interface of grains with reminders, whose package this one does not need.</summary>
    public const string Remindable = "Orleans.IRemindable";

    private readonly ThrottleAttribute _attribute;
    private readonly int _keyParameter;
    private readonly TimeSpan _maxWait;
    private readonly (string Name, Func<IInvokable, object?> Read)[] _attributes;

    private ThrottledMethod(Type grain, MethodInfo method, ThrottleAttribute attribute)
    {
        (Name, _attribute) = ($"{grain.Name}.{method.Name}", attribute);
        var parameters = method.GetParameters();
        _keyParameter = Array.FindIndex(parameters, parameter => parameter.Name == attribute.KeyParameter);
        var fault = string.IsNullOrWhiteSpace(attribute.Rule) ? "the rule is empty; give the id of a rule."
            : attribute.Cost is < 1 or > Limits.MaxPermits ? $"Cost is {attribute.Cost}; use 1 to {Limits.MaxPermits}."
            : new[] { attribute.Key, attribute.KeyParameter, attribute.KeyContext }.Count(source => source is not null) > 1 ? "use only one of Key, KeyParameter and KeyContext."
            : attribute.AttributeParameters.Concat(attribute.KeyParameter is { } key ? [key] : [])
                .Select(name => FaultOf(parameters, name)).FirstOrDefault(f => f is not null)
                ?? FaultOfAttributes(attribute);
        try
        {
            _maxWait = attribute.MaxWait is null ? default : Ticks.ToTimeSpan(Durations.Parse(attribute.MaxWait));
        }
        catch (FormatException e)
        {
            fault ??= $"MaxWait: {e.Message}";
        }

        if (fault is not null)
        {
            throw new OrleansConfigurationException($"[Throttle] on {Name}: {fault}");
        }

        _attributes = [.. SourcesOf(attribute, parameters)];
    }

    /// <summary>The class and the method, for people.</summary>
    public string Name { get; }

    /// <summary>The id of the rule.</summary>
    public string Rule => _attribute.Rule;

    /// <summary>Whether the attribute says where the key comes from.</summary>
    public bool NamesKey => (_attribute.Key ?? _attribute.KeyParameter ?? _attribute.KeyContext) is not null;

    /// <summary>Returns the limit of a method; null if it has none. Timers, reminders and Orleans' other calls do not count for the limit of a class.</summary>
    /// <exception cref="OrleansConfigurationException">The attribute is invalid.</exception>
    public static ThrottledMethod? Find(Type grain, MethodInfo declared)
    {
        if (declared.DeclaringType is not { IsInterface: true } contract || !contract.IsAssignableFrom(grain))
        {
            return null;
        }

        var map = grain.GetInterfaceMap(contract);
        var index = Array.FindIndex(map.InterfaceMethods, declared.HasSameMetadataDefinitionAs);
        var implementation = map.TargetMethods.ElementAtOrDefault(index) ?? declared;
        var found = On(implementation, implementation) ?? On(declared, declared);
        if (contract.FullName == Remindable)
        {
            // Orleans calls the overload with a token, whose default body calls the other one past all filters.
            found ??= map.TargetMethods.Select(overload => On(overload, overload)).FirstOrDefault(method => method is not null);
        }

        if (found is not null || IsOfOrleans(contract))
        {
            return found;
        }

        var contracts = grain.GetInterfaces().Where(contract.IsAssignableFrom).Prepend(contract);
        return On(grain, implementation) ?? contracts.Select(type => On(type, declared)).FirstOrDefault(method => method is not null);

        ThrottledMethod? On(MemberInfo member, MethodInfo method) => member.GetCustomAttribute<ThrottleAttribute>() is { } attribute ? new(grain, method, attribute) : null;
    }

    /// <summary>Whether the attribute of a class leaves the methods of this interface out.</summary>
    public static bool IsOfOrleans(Type contract) => contract.Namespace is "Orleans" or "Orleans.Runtime" or "Orleans.Streams";

    /// <summary>Returns the limited methods of a grain class.</summary>
    /// <exception cref="OrleansConfigurationException">An attribute is invalid.</exception>
    public static IEnumerable<ThrottledMethod> AllOf(Type grain) => grain.GetInterfaces()
        .Where(typeof(IAddressable).IsAssignableFrom)
        .SelectMany(contract => contract.GetMethods(BindingFlags.Instance | BindingFlags.Public))
        .Select(declared => Find(grain, declared))
        .OfType<ThrottledMethod>();

    /// <summary>Returns the request that a call makes.</summary>
    public ThrottleRequest RequestOf(IGrainContext grain, IInvokable call) => new(AttributesOf(call), _attribute.Cost, _maxWait)
    {
        Rule = _attribute.Rule,
        Key = BucketKey.Bound(_attribute.Key ?? TextOf(
            _keyParameter >= 0 ? call.GetArgument(_keyParameter)
            : _attribute.KeyContext is { } entry ? RequestContext.Get(entry)
            : KeyOf(grain.GrainInstance, grain.GrainId))),
    };

    private static string? FaultOf(ParameterInfo[] parameters, string name) =>
        Array.Find(parameters, parameter => parameter.Name == name) is not { } found ? $"there is no parameter '{name}'."
        : IsKey(found.ParameterType) ? null
        : $"the parameter '{name}' has no text that identifies it; use a string or an IFormattable.";

    private static string? FaultOfAttributes(ThrottleAttribute attribute)
    {
        if (Array.Find(attribute.Attributes, text => text.IndexOf('=', StringComparison.Ordinal) < 1) is { } faulty)
        {
            return $"the attribute '{faulty}' has no name or no value; write it as name=value.";
        }

        var names = attribute.AttributeParameters.Concat(attribute.AttributeContexts).Concat(attribute.Attributes.Select(text => text.Split('=')[0]));
        return names.CountBy(name => name, StringComparer.Ordinal).FirstOrDefault(name => name.Value > 1).Key is { } twice
            ? $"the attribute '{twice}' has several sources; use one."
            : null;
    }

    private static IEnumerable<(string Name, Func<IInvokable, object?> Read)> SourcesOf(ThrottleAttribute attribute, ParameterInfo[] parameters)
    {
        foreach (var parameter in parameters.Where(parameter => attribute.AttributeParameters.Contains(parameter.Name)))
        {
            yield return (parameter.Name!, call => call.GetArgument(parameter.Position));
        }

        foreach (var entry in attribute.AttributeContexts)
        {
            yield return (entry, _ => RequestContext.Get(entry));
        }

        foreach (var constant in attribute.Attributes.Select(text => text.Split('=', 2)))
        {
            yield return (constant[0], _ => constant[1]);
        }
    }

    private Attributes AttributesOf(IInvokable call) =>
        _attributes.Length == 0 ? default : AttributesBuilder.Create(Array.ConvertAll(_attributes, source => (source.Name, TextOf(source.Read(call)))));

    private static bool IsKey(Type type) =>
        type == typeof(string) || type.IsGenericParameter || typeof(IFormattable).IsAssignableFrom(Nullable.GetUnderlyingType(type) ?? type);

    private static string TextOf(object? value) => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";

    /// <summary>Returns a grain's key as the application wrote it. Orleans keeps numbers in hexadecimal.</summary>
    private static string? KeyOf(object? grain, GrainId id) => grain switch
    {
        IGrainWithIntegerKey or IGrainWithIntegerCompoundKey when id.TryGetIntegerKey(out var number, out var extension) => Join(number, extension),
        IGrainWithGuidKey or IGrainWithGuidCompoundKey when id.TryGetGuidKey(out var guid, out var extension) => Join(guid, extension),
        _ => id.Key.ToString(),
    };

    private static string Join(object key, string? extension) => extension is null ? TextOf(key) : BucketKey.Of(TextOf(key), extension);
}
