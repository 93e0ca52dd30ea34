using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>The cluster's rules, in the configured storage. There is one such grain, with the key <see cref="Key"/>.</summary>
/// <remarks>
/// <para>Get the grain with <c>GetRules()</c> of the package and namespace <c>Throttle.Client</c>.
/// Applications call these extension methods:</para>
/// <list type="table">
/// <listheader><term>Call</term><description>Effect</description></listheader>
/// <item><term>SetAsync</term><description>Adds a rule, or replaces the one with its id, on every silo.</description></item>
/// <item><term>GetAsync</term><description>Returns the rule with an id, or null.</description></item>
/// <item><term>ListAsync</term><description>Returns all rules.</description></item>
/// <item><term>RemoveAsync</term><description>Removes the rule with an id.</description></item>
/// </list>
/// </remarks>
/// <example>
/// Here, <c>grains</c> is an <see cref="IGrainFactory"/>. Import <c>Throttle.Client</c> and <c>Throttle.Core.Rules</c>.
/// <code>
/// var rules = grains.GetRules();
/// await rules.SetAsync(LimitBy.TokenBucket("orders", capacity: 10, refill: "1/h", key: "user"));
/// await rules.SetAsync(LimitBy.Queue("mail", capacity: 100, drain: "1/s", key: "user") with { OnlyByName = true });
/// var orders = await rules.GetAsync("orders");
/// </code>
/// </example>
[Alias("throttle.IRuleGrain")]
public interface IRuleGrain : IGrainWithStringKey
{
    /// <summary>The key of the only grain.</summary>
    const string Key = "rules";

    /// <summary>Returns the current rules. Their version is 0 when nobody has set any yet.</summary>
    [Alias("Get")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<RuleSetWire> GetAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Accepts <paramref name="offered"/> if they are newer, and returns the current rules. The first silo offers its rule file to a new
    /// cluster. Later, silos offer the rules that they know if storage has lost them.
    /// </summary>
    [Alias("Offer")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<RuleSetWire> OfferAsync(RuleSetWire offered, CancellationToken cancellationToken = default);

    /// <summary>Replaces all rules at once under the next version, or changes nothing. The answer waits up to 5 s until every silo has the rules.</summary>
    /// <param name="rules">The rules, in order.</param>
    /// <param name="expectedVersion">The version on which the change is based, or null to overwrite any version.</param>
    /// <param name="author">Who makes the edit.</param>
    /// <param name="comment">The reason for the edit, or null.</param>
    /// <param name="cancellationToken">Cancels the call before anything has changed.</param>
    /// <exception cref="ArgumentException">The rules are invalid; the message lists every fault.</exception>
    [Alias("Replace")]
    [ResponseTimeout(LongCalls.Timeout)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<RuleEditReply> ReplaceAsync(
        RuleWire[] rules, long? expectedVersion, string author, string? comment, CancellationToken cancellationToken = default);

    /// <summary>Lists versions of the rules, the newest first.</summary>
    /// <param name="before">Only versions with smaller numbers; null to begin with the newest.</param>
    /// <param name="limit">The most versions to return.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    [Alias("ListVersions")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<RuleVersionWire[]> ListVersionsAsync(long? before, int limit, CancellationToken cancellationToken = default);

    /// <summary>Returns the rules of a version; null if it is not kept.</summary>
    [Alias("FindVersion")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<PastRulesWire?> FindVersionAsync(long version, CancellationToken cancellationToken = default);

    /// <summary>Returns the overrides that changed after a version.</summary>
    /// <param name="after">The latest version that the caller knows; 0 for none.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    [Alias("GetOverrides")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<OverridePagesWire> GetOverridesAsync(long after, CancellationToken cancellationToken = default);

    /// <summary>Stores an override, or removes it.</summary>
    /// <param name="rule">The id of the rule.</param>
    /// <param name="key">The key or the pattern.</param>
    /// <param name="value">The override, which was checked; null to remove it.</param>
    /// <param name="cancellationToken">Cancels the call before anything has changed.</param>
    /// <returns>The override before, or null.</returns>
    [Alias("SetOverride")]
    [ResponseTimeout(LongCalls.Timeout)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<OverrideWire?> SetOverrideAsync(string rule, string key, OverrideWire? value, CancellationToken cancellationToken = default);

    /// <summary>Offers pages of overrides, in case the storage has lost them. Each page is only used if it is newer.</summary>
    [Alias("OfferOverrides")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask OfferOverridesAsync(OverridePageWire[] pages, CancellationToken cancellationToken = default);

    /// <summary>
    /// Completes when the version of the rules or that of the overrides differs from the caller's, or after some time without a change.
    /// </summary>
    /// <param name="version">The version of the caller's rules.</param>
    /// <param name="overridesVersion">The version of the caller's overrides.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The rules, or null if they have not changed. Call again in that case.</returns>
    [Alias("Watch")]
    [ResponseTimeout(LongCalls.Timeout)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<RuleSetWire?> WatchAsync(long version, long overridesVersion, CancellationToken cancellationToken = default);
}
