using Microsoft.Extensions.Hosting;
using Throttle.Grains;
using Throttle.Server.RuleFiles;
using Throttle.Silo.Data;

namespace Throttle.Silo;

/// <summary>Runs those steps of a server that apply to its kind of store.</summary>
internal sealed class ServerSteps(IHostApplicationLifetime lifetime, MemberCheck? check, DataFolder? folder, RuleFile? rules) : IServerSteps
{
    public Task CheckMembersAsync(CancellationToken cancellationToken) =>
        check?.CheckAsync(cancellationToken) ?? Task.CompletedTask;

    public void Stop() => lifetime.StopApplication();

    public void ReportRules() => folder?.ReportRules();

    public Task FlushRuleFileAsync() => rules?.FlushAsync() ?? Task.CompletedTask;
}
