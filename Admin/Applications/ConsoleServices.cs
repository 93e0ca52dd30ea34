using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Idempotency;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Hosting.Engines;
using Throttle.Server.Audit;
using Throttle.Server.Console;
using Throttle.Server.Http;
using Throttle.Server.Local;
using Throttle.Server.Replay;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Applications;

/// <summary>Gives the admin endpoints in an application the services that they have in a server.</summary>
internal sealed partial class ConsoleServices : IDisposable
{
    private readonly ServiceOverlay _services;
    private readonly ILogger _log;
    private readonly AuditTrail _trail;
    private readonly AdminBuckets _buckets;
    private readonly WhatIfEndpoint _whatIf;
    private readonly RecordedRules? _recorded;

    /// <exception cref="InvalidOperationException">The application has no engine with rules.</exception>
    public ConsoleServices(IServiceProvider application, ILogger<ConsoleServices> log)
    {
        _services = new(application);
        _log = log;
        var throttle = application.GetService<IThrottle>() ?? throw NoEngine(nameof(IThrottle));
        var local = EngineInUse.Find<LocalThrottle>(application);
        var rules = application.GetService<IRules>() ?? local?.Rules ?? throw NoEngine(nameof(IRules));
        var clock = local?.Time ?? application.GetService<TimeProvider>() ?? TimeProvider.System;
        AddOptions(clock, rules as RuleFile);
        _services.Set(FindQueues());
        _services.SetDefault<IAuditLog>(new LocalAuditLog(ruleFile: null, log));
        if (local is not null)
        {
            AddLocalParts(local);
        }

        if (application.GetService<IRuleHistory>() is null)
        {
            _recorded = new(rules, clock);
            _services.Set<IRuleHistory>(_recorded.History);
        }

        _trail = new(clock, application.GetRequiredService<ILogger<AuditTrail>>(), _services.GetService<IAuditLog>());
        _buckets = new(throttle, rules, _trail, clock);
        _whatIf = new(rules);
        _services.Set<IRules>(new AuditedRules(_recorded ?? rules, _trail, _services.GetService<IRuleHistory>()));
        _services.Set(_trail);
        _services.Set(_buckets);
        _services.Set(_whatIf);
        _services.Set(new AnswerReplay(_services.GetRequiredService<ThrottleApiOptions>(), application.GetService<IAnswerStore>()));
    }

    public IServiceProvider Provider => _services;

    public void Dispose()
    {
        _whatIf.Dispose();
        _buckets.Dispose();
        _trail.Dispose();
        _recorded?.Dispose();
    }

    private static InvalidOperationException NoEngine(string service) => new(
        $"MapThrottleConsole finds no {service}; call AddThrottle, AddThrottleRuleFile or, in a silo or an Orleans client, "
        + "AddThrottleClient. A gRPC client has no console; use that of its server.");

    [LoggerMessage(1, LogLevel.Warning, "Throttle's console shows no queues: {Reason}")]
    private static partial void LogNoQueues(ILogger log, string reason);

    private void AddOptions(TimeProvider clock, RuleFile? file)
    {
        _services.Set(new ThrottleApiOptions { Clock = clock, RuleFileError = () => file?.LastError, RuleFileKept = () => file?.KeptPath });
        var json = new JsonOptions();
        HttpJson.AddTo(json.SerializerOptions, HttpJson.Default);
        HttpJson.AddTo(json.SerializerOptions, ConsoleJson.Default);
        _services.Set(Options.Create(json));
    }

    private IWorkQueues? FindQueues()
    {
        try
        {
            return _services.GetService<IWorkQueues>();
        }
        catch (InvalidOperationException e)
        {
            // The application has replaced the throttle of AddThrottle, for example in its tests. It must still start.
            LogNoQueues(_log, e.Message);
            return null;
        }
    }

    private void AddLocalParts(LocalThrottle throttle)
    {
        // AddThrottle registers these three. An application that registers only its own LocalThrottle lacks them.
        _services.SetDefault<IBucketList>(throttle);
        _services.SetDefault(throttle.Usage);
        _services.SetDefault(throttle.Recent);

        _services.SetDefault<INodes>(ActivatorUtilities.CreateInstance<LocalNodes>(_services, throttle));

        // An erasure must be complete, and cannot reach into queues or an audit log that the application has written itself.
        if (_services.GetService<IWorkQueues>() is LocalWorkQueues queues && _services.GetService<IAuditLog>() is LocalAuditLog audit)
        {
            _services.SetDefault<IErasure>(new LocalErasure(throttle, queues, audit, _services.GetService<RegionCounts>()));
        }
    }
}
