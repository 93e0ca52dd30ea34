using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Metrics;
using Throttle.Core.Certificates;
using Throttle.Core.Rules;
using Throttle.Server.Audit;
using Throttle.Server.Files;
using Throttle.Server.Hosting;
using Throttle.Server.Regions;
using Throttle.Server.Webhooks;

namespace Throttle.Server;

/// <content>The files that a running server follows: rules, secrets and certificates.</content>
public sealed partial class ThrottleServer
{
    private RuleSource? _source;

    private Exception? RuleFileError => _source is null ? _rules.LastError : _source.Fault;

    private static ILogger FileLogOf(IServiceProvider services) => services.GetRequiredService<ILoggerFactory>().CreateLogger("Throttle.Rules");

    private void AddRules(IServiceCollection services)
    {
        if (_options.RulesReadOnly && _rules.Path is null)
        {
            throw new ServerStartException(["RulesReadOnly (--rules-read-only) needs a rule file that can be read again, but Rules (--rules) is a pipe."]);
        }

        services.ConfigureOpenTelemetryMeterProvider(metrics => metrics.AddMeter(FileMeter.Name));
        services.AddSingleton(_rules);
        services.AddSingleton<IRules>(provider =>
        {
            var (first, history) = (_rules.Current.Rules, provider.GetService<IRuleHistory>());
            var store = new AuditedRules(_engine.RulesOf(provider), provider.GetRequiredService<AuditTrail>(), history);
            if (!_options.RulesReadOnly)
            {
                return _rules.Over(store, _options.Watch ?? _engine.WatchesRules);
            }

            var agreement = _engine.WatchesRules ? null : provider.GetService<IRuleFileAgreement>();
            _source = new(_rules.Path!, first, store, agreement is null || history is null ? null : (history, agreement), new());
            return new ReadOnlyRules(_rules.Over(store, isFollowed: false));
        });
    }

    private void AddReloading(IServiceCollection services, ServerBuilder options)
    {
        var regions = options.Get<RegionOptions>();
        Rotate(_options.AdminTokenFile, "admin token file", token => _api.AdminToken = AdminTokens.Check(token));
        Rotate(options.FileOf("Regions:Token"), "peer token file", token => regions.Token = AdminTokens.Check(token, "peer token"));
        services.AddSingleton<IHostedService>(provider => WebhookServices.RotationOf(options.Webhooks, FileLogOf(provider)));
        services.AddSingleton<IHostedService>(provider => WebhookServices.CredentialRotationOf(options.Webhooks, FileLogOf(provider)));
        services.AddHostedService(provider => new ReloadSignal(
            provider.GetRequiredService<ILogger<ReloadSignal>>(),
            [
                token => _source?.DescribeAsync(token) ?? _rules.DescribeAsync(token),
                .. _parts.Select<IFront, Func<CancellationToken, Task<string?>>>(part => part.ReloadAsync),
                _ => Task.FromResult(ReloadAdminToken()),
            ]));

        void Rotate(string? path, string kind, Action<string> apply)
        {
            if (path is not null)
            {
                services.AddSingleton<IHostedService>(provider => new SecretRotation(path, kind, apply, FileLogOf(provider)));
            }
        }
    }

    /// <summary>
    /// The file of a server that runs alone decides from the first request on. A silo of a cluster must not wait for the others.
    /// </summary>
    private void FollowFilesBeforeListening(IServiceCollection services)
    {
        if (_engine.WatchesRules)
        {
            services.AddHostedService(_ => new StartStep(FollowFilesAsync));
        }
    }

    private async Task FollowFilesAsync(CancellationToken cancellationToken)
    {
        if (_source is null)
        {
            await _rules.FollowAsync(_engine.WatchesRules, cancellationToken).ConfigureAwait(false);
        }
        else
        {
            var log = FileLogOf(Services);
            _source.Reported += (error, message) => FileNews.Write(log, error, message);
            await _source.CheckAsync(cancellationToken).ConfigureAwait(false);
            _source.Follow();
        }

        _tokens?.Follow();
        FileMeter.Create(
            Services.GetRequiredService<IMeterFactory>(),
            () => RuleFileError is not null || _rules is { IsFollowed: true, IsInStep: false },
            [_certificate, Services.GetService<CertificateFiles>()]);
    }

    /// <summary>Logs the changes and the faults of the files that the server follows.</summary>
    private void LogFiles(ILogger log)
    {
        _rules.Reported += report => FileNews.Write(log, report.Error, report.Message);
        if (_tokens is { } tokens)
        {
            tokens.Reported += (error, message) => FileNews.Write(log, error, message);
        }

        if (_certificate is { } certificate)
        {
            certificate.Reported += (error, message) => FileNews.Write(log, error, message);
        }
    }

    /// <summary>Reads the file with the admin token again. The new token applies at once.</summary>
    /// <returns>A message about the result; null if there is no such file. After an error the old token stays valid.</returns>
    private string? ReloadAdminToken()
    {
        if (_options.AdminTokenFile is not { } file)
        {
            return null;
        }

        try
        {
            _api.AdminToken = AdminTokenFile.Read(file);
            return $"The admin token file '{file}' was read again.";
        }
        catch (Exception e) when (e is IOException or ArgumentException)
        {
            return $"{Errors.FirstLine(e)} The previous token stays valid.";
        }
    }
}
