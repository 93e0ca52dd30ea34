using Throttle.Grains;
using Throttle.Server.RuleFiles;
using Throttle.Silo.Data;
using Throttle.Silo.Stores;

namespace Throttle.Silo;

/// <summary>Runs those steps of a server that apply to its kind of store.</summary>
internal sealed class ServerSteps(MemberCheck? check, MemberWatch? watch, DataFolder? folder, RuleFile? rules) : IServerSteps
{
    public Task CheckMembersAsync(CancellationToken cancellationToken) =>
        check?.CheckAsync(cancellationToken) ?? Task.CompletedTask;

    public void StartHeartbeat() => watch?.Start();

    public Task StopHeartbeatAsync() => watch?.StopAsync() ?? Task.CompletedTask;

    public void ReportRules() => folder?.ReportRules();

    public Task FlushRuleFileAsync() => rules?.FlushAsync() ?? Task.CompletedTask;
}
