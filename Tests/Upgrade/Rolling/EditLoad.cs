using Throttle.Core.Audit;
using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>Edits a rule and adds an override through one route, and waits until every route applies both.</summary>
internal sealed class EditLoad(Clients clients) : ILoad
{
    private const string RuleId = "edited";
    private const int FirstLimit = 100;
    private const int FirstOverride = 5_000;

    private readonly HashSet<AuditEntry> _audited = [];
    private int _edits;

    public int StepsPerStage => clients.RouteCount;

    public TimeSpan Pause => TimeSpan.FromSeconds(1);

    public async Task StepAsync(int step, Counts counts)
    {
        await clients.CallAsync($"edit {step}", step, route => EditAsync(route, step));
        _edits++;
        for (var turn = 0; turn < clients.RouteCount; turn++)
        {
            await WaitForLimitAsync(turn, "anybody", FirstLimit + step);
            await WaitForLimitAsync(turn, $"vip-{step}", FirstOverride + step);
        }

        _audited.UnionWith((await ReadAuditAsync(null, 20)).Entries);
    }

    public async Task CheckAsync(Counts counts, Disruptions disruptions)
    {
        for (var turn = 0; turn < clients.RouteCount; turn++)
        {
            counts.Compare("Rules: limit after the last edit", $"route {turn}", FirstLimit + _edits - 1, (await clients.InspectAsync(turn, RuleId, "anybody")).Limit);
        }

        var history = await clients.CallAsync("the history", 0, _ => clients.Get<IRuleHistory>().ListAsync(null, IRuleHistory.MaxVersions), _ => null);
        for (var edit = 0; edit < _edits; edit++)
        {
            counts.Require("Rules: edits in the history", $"edit {edit}", history.Any(version => version.Note.Comment == $"edit-{edit}"));
            counts.Compare("Rules: limits of overrides", $"vip-{edit}", FirstOverride + edit, (await clients.InspectAsync(edit + 1, RuleId, $"vip-{edit}")).Limit);
        }

        var kept = new HashSet<AuditEntry>();
        long? before = null;
        do
        {
            (var entries, before) = await ReadAuditAsync(before, IAuditLog.MaxPage);
            kept.UnionWith(entries);
        }
        while (before is not null);

        // A full log drops its oldest entries, which happens only in a very slow run.
        var since = kept.Count < IAuditLog.MaxEntries ? default : kept.Min(entry => entry.At);
        var seen = _audited.Where(entry => entry.At > since).ToArray();
        counts.Compare("Audit: entries that were seen under load", "the log", seen.Length, seen.Count(kept.Contains));
    }

    private Task<AuditPage> ReadAuditAsync(long? before, int limit) =>
        clients.CallAsync("the audit log", 0, _ => clients.Get<IAuditLog>().ListAsync(before, limit), _ => null);

    private async ValueTask<string?> EditAsync(Route route, int step)
    {
        var rule = $$$"""{"match":{"edited":{"present":true}},"key":["edited"],"limit":{"algorithm":"fixed-window","limit":{{{FirstLimit + step}}},"window":"1d"}}""";
        var exception = $$$"""{"limit":{"algorithm":"fixed-window","limit":{{{FirstOverride + step}}},"window":"1d"}}""";
        if (route.Silo is { } silo)
        {
            return await Clients.SendAsync(silo, HttpMethod.Put, $"/v1/rules/{RuleId}?comment=edit-{step}", rule)
                ?? await Clients.SendAsync(silo, HttpMethod.Put, $"/v1/overrides/{RuleId}/vip-{step}", exception);
        }

        var rules = clients.Get<IRules>();
        var current = rules.Current;
        await rules.ReplaceAsync(current.Rules.SetItem(current.IndexOf(RuleId), RuleFileReader.ReadRule(rule, RuleId)), note: new("client", $"edit-{step}"));
        await rules.SetOverrideAsync(RuleFileReader.ReadOverride(exception, RuleId, $"vip-{step}", "client"));
        return null;
    }

    private Task WaitForLimitAsync(int turn, string key, long limit) => Wait.ForAsync(
        $"the limit {limit} for '{key}' on route {turn}",
        async () => (await clients.InspectAsync(turn, RuleId, key)).Limit is var found && found == limit ? null : $"it is {found}");
}
