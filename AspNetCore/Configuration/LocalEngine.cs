using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Hosting.Checks;
using Throttle.Hosting.Configuration;
using Throttle.Hosting.Engines;

namespace Throttle.AspNetCore.Configuration;

/// <summary>The throttle of <c>AddThrottle</c>. It has the rules of all calls: from code, and from one section of the configuration.</summary>
internal sealed class LocalEngine(IServiceCollection services)
{
    private const string Method = "AddThrottle";

    private List<Rule> _configured = [];
    private List<Rule> _fromCode = [];
    private LocalRules? _rules;
    private IConfiguration? _section;
    private LocalThrottleOptions _options = new();

    /// <summary>Returns the engine of an application, and registers it unless there is a throttle.</summary>
    public static LocalEngine Of(IServiceCollection services)
    {
        if (services.FirstOrDefault(service => service.ServiceType == typeof(LocalEngine))?.ImplementationInstance is not LocalEngine engine)
        {
            engine = new(services);
            services.AddSingleton(engine);
            EngineChoice.TryAddLocalRules(services, engine.CreateRules);
            LocalEngineServices.Add(services, Method, engine.RulesOf, _ => engine._options);
        }

        return engine;
    }

    public void Add(IReadOnlyList<Rule> rules) => TryUse(_configured, [.. _fromCode, .. NewOf(rules)]);

    public void Add(IConfiguration section, IReadOnlyList<Rule> rules, LocalThrottleOptions options)
    {
        if (_section is null && TryUse(NewOf(rules), _fromCode))
        {
            (_section, _options) = (section, options);
        }
        else if (_section is not null && !rules.SequenceEqual(_configured))
        {
            StartChecks.Warn(services, $"{Method} follows only its first section of the configuration; move the rules of the second one there.");
        }
    }

    /// <summary>Returns the rules whose ids are free. The first rule with an id stays.</summary>
    private List<Rule> NewOf(IReadOnlyList<Rule> rules)
    {
        var known = _configured.Concat(_fromCode).ToDictionary(rule => rule.Id, StringComparer.Ordinal);
        foreach (var rule in rules.Where(rule => known.TryGetValue(rule.Id, out var first) && first != rule))
        {
            StartChecks.Warn(services, $"The second rule '{rule.Id}' of {Method} limits nothing; give it another id.");
        }

        return [.. rules.Where(rule => !known.ContainsKey(rule.Id))];
    }

    private bool TryUse(List<Rule> configured, List<Rule> fromCode)
    {
        try
        {
            (_rules, _configured, _fromCode) = (new([.. configured, .. fromCode]), configured, fromCode);
            return true;
        }
        catch (InvalidRulesException e)
        {
            StartChecks.Warn(services, $"A call of {Method} limits nothing, because its rules do not go with those of earlier calls: {e.Message}");
            return false;
        }
    }

    private IRules CreateRules(IServiceProvider provider) => _section is null
        ? _rules!
        : new ConfiguredRules(_section, [.. _configured, .. _fromCode], provider.GetRequiredService<ILogger<ConfiguredRules>>(), _fromCode);

    private IRules RulesOf(IServiceProvider provider) => _section is null ? _rules! : provider.GetRequiredService<IRules>();
}
