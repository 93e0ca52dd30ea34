using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Hosting.Checks;
using Throttle.Hosting.Engines;
using Throttle.Server.RuleFiles;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>A throttle in the application's own process, with the rules of a YAML file.</summary>
public static partial class ThrottleRuleFileExtensions
{
    /// <summary>
    /// Adds <see cref="IThrottle"/>, <see cref="IRules"/> and <c>IWorkQueues</c>, unless they are there already. A valid edit of the file is in force
    /// within a second. A faulty one changes nothing, and is logged as a warning. Edits through <see cref="IRules"/> are written to the file.
    /// </summary>
    /// <param name="services">The application's services. Its <see cref="TimeProvider"/> is used unless the options name another clock.</param>
    /// <param name="path">The file. A relative path starts at the current directory.</param>
    /// <param name="options">The options of the throttle; null for the defaults.</param>
    /// <exception cref="InvalidRulesException">The file has faults. The exception lists all of them with their lines.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static IServiceCollection AddThrottleRuleFile(this IServiceCollection services, string path, LocalThrottleOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);

        // A fault must stop the start, not the first request. The watch begins only when a service provider can end it.
        var first = Open(path, new() { IsWatched = false });
        EngineChoice.TryAddLocalRules(services, provider => first.Path is null ? first : Watch(first.Path, LogOf(provider)));
        LocalEngineServices.Add(
            services, nameof(AddThrottleRuleFile), provider => provider.GetRequiredService<IRules>(), _ => options ?? new());
        return services;
    }

    /// <summary>
    /// Declares the rules of a file for a silo with <c>AddThrottleGrains</c>, as <c>AddThrottleSiloRules</c> does for a section of the
    /// configuration. The silo follows each valid edit of the file. A faulty edit changes nothing, and is logged.
    /// </summary>
    /// <param name="services">The silo's services.</param>
    /// <param name="path">The file, which the silo never writes. A relative path starts at the current directory.</param>
    /// <exception cref="InvalidRulesException">The file has faults. The exception lists all of them with their lines.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static IServiceCollection AddThrottleSiloRuleFile(this IServiceCollection services, string path)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        var first = Open(path, new() { IsWatched = false });
        return StartChecks.AddSiloRules(services, nameof(AddThrottleSiloRuleFile), provider => first.Path is null ? first : Watch(first.Path, LogOf(provider)));
    }

    private static RuleFile Open(string path, RuleFileOptions? options) => RuleFile.OpenAsync(path, options).GetAwaiter().GetResult();

    private static RuleFile Watch(string path, ILogger log)
    {
        var file = Open(path, null);
        file.Reported += report => Log(log, report.Error is null ? LogLevel.Information : LogLevel.Warning, report.Message);
        return file;
    }

    private static ILogger LogOf(IServiceProvider provider) => provider.GetService<ILoggerFactory>()?.CreateLogger("Throttle.Rules") ?? NullLogger.Instance;

    [LoggerMessage(EventId = 1, Message = "{Sentence}")]
    private static partial void Log(ILogger log, LogLevel level, string sentence);
}
