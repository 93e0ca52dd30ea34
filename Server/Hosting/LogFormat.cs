using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Throttle.Core;

namespace Throttle.Server.Hosting;

/// <summary>Sets up .NET's console formats so that each entry is one line on standard error, with its time.</summary>
internal static class LogFormat
{
    private const string Key = "Logging:Console:FormatterName";
    private const string Timestamp = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    private static readonly string[] Names = [ConsoleFormatterNames.Simple, ConsoleFormatterNames.Json, ConsoleFormatterNames.Systemd];

    public static bool IsJson(IConfiguration configuration) => string.Equals(configuration[Key], ConsoleFormatterNames.Json, StringComparison.OrdinalIgnoreCase);

    public static IEnumerable<string> FaultsOf(IConfiguration configuration) =>
        configuration[Key] is { Length: > 0 } name && !Names.Contains(name, StringComparer.OrdinalIgnoreCase)
            ? [$"{Key} is '{ShownText.Of(name)}'; use one of {string.Join(", ", Names)}."]
            : [];

    public static void AddTo(ILoggingBuilder logging)
    {
        var services = logging.AddConsole().Services;
        services.PostConfigure<ConsoleLoggerOptions>(console =>
        {
            console.FormatterName = string.IsNullOrEmpty(console.FormatterName) ? ConsoleFormatterNames.Simple : console.FormatterName;
            console.LogToStandardErrorThreshold = LogLevel.Trace;
        });
        services.PostConfigure<JsonConsoleFormatterOptions>(json => AddTime(json, Timestamp));
        services.PostConfigure<SimpleConsoleFormatterOptions>(simple =>
        {
            simple.SingleLine = true;
            AddTime(simple, $"{Timestamp} ");
        });
        foreach (var standard in services.Where(service => service.ServiceType == typeof(ConsoleFormatter) && service.ImplementationType is not null).ToList())
        {
            services.Remove(standard);
            services.AddSingleton(standard.ImplementationType!).AddSingleton<ConsoleFormatter>(provider =>
            {
                var formatter = (ConsoleFormatter)provider.GetRequiredService(standard.ImplementationType!);
                return formatter.Name == ConsoleFormatterNames.Json ? formatter : new EscapingFormatter(formatter);
            });
        }
    }

    /// <summary>Returns an entry of the JSON format, for text that is printed outside the log, such as the banner.</summary>
    public static string ToJson(LogLevel level, string message) => new JsonObject
    {
        ["Timestamp"] = TimeProvider.System.GetUtcNow().ToString(Timestamp, CultureInfo.InvariantCulture),
        ["EventId"] = 0,
        ["LogLevel"] = level.ToString(),
        ["Category"] = "Throttle.Server",
        ["Message"] = message,
    }.ToJsonString();

    private static void AddTime(ConsoleFormatterOptions options, string format)
    {
        if (options.TimestampFormat is null)
        {
            (options.TimestampFormat, options.UseUtcTimestamp) = (format, true);
        }
    }
}
