using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Throttle.Core.Rules;

namespace Throttle.Hosting.Configuration;

/// <summary>The rules of a configuration. After a reload the new rules are in force. If they are faulty, the old ones stay, and a warning is logged.</summary>
internal sealed partial class ConfiguredRules : IRules, IDisposable
{
    private readonly LocalRules _rules;
    private readonly IConfiguration _section;
    private readonly IReadOnlyList<Rule> _more;
    private readonly ILogger _log;
    private readonly IDisposable _reloading;

    /// <summary>Begins to follow a section.</summary>
    /// <param name="section">The section.</param>
    /// <param name="rules">The first rules, which include <paramref name="more"/>.</param>
    /// <param name="log">Learns of each reload.</param>
    /// <param name="more">Rules from the application's code, which stay at a reload; null for none.</param>
    public ConfiguredRules(IConfiguration section, IReadOnlyList<Rule> rules, ILogger<ConfiguredRules> log, IReadOnlyList<Rule>? more = null)
    {
        (_section, _rules, _log, _more) = (section, new(rules), log, more ?? []);
        _reloading = ChangeToken.OnChange(section.GetReloadToken, Reload);
    }

    /// <inheritdoc/>
    public event Action<RuleSet>? Changed
    {
        add => _rules.Changed += value;
        remove => _rules.Changed -= value;
    }

    /// <inheritdoc/>
    public RuleSet Current => _rules.Current;

    /// <inheritdoc/>
    public KeyOverrides Overrides => _rules.Overrides;

    /// <inheritdoc/>
    public ValueTask<RuleSet> PurgeAsync(string ruleId, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default) =>
        _rules.PurgeAsync(ruleId, expectedVersion, note, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KeyOverride?> SetOverrideAsync(KeyOverride value, CancellationToken cancellationToken = default) =>
        _rules.SetOverrideAsync(value, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KeyOverride?> RemoveOverrideAsync(string rule, string key, EditNote? note = null, CancellationToken cancellationToken = default) =>
        _rules.RemoveOverrideAsync(rule, key, note, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<RuleSet> ReplaceAsync(
        IReadOnlyList<Rule> rules, long? expectedVersion = null, EditNote? note = null, CancellationToken cancellationToken = default) =>
        _rules.ReplaceAsync(rules, expectedVersion, note, cancellationToken);

    /// <inheritdoc/>
    public void Dispose() => _reloading.Dispose();

    private void Reload()
    {
        try
        {
            var (configured, _) = ThrottleConfiguration.Read(_section);
            List<Rule> rules = [.. configured.Where(rule => !_more.Any(own => own.Id == rule.Id)), .. _more];
            if (!rules.SequenceEqual(Current.Rules))
            {
                LogInForce(_log, _rules.Replace(rules).Version, rules.Count);
            }
        }
        catch (InvalidRulesException e)
        {
            LogFaulty(_log, Current.Version, e.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "The rules of the configuration were read: version {Version}, {Count} rules")]
    private static partial void LogInForce(ILogger log, long version, int count);

    [LoggerMessage(2, LogLevel.Warning, "The configuration was reloaded and is faulty, so version {Version} of the rules stays in force: {Faults}")]
    private static partial void LogFaulty(ILogger log, long version, string faults);
}
