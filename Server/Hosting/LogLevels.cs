using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Throttle.Server.Hosting;

/// <summary>Configures the log: one line on standard error for each problem, and none for a request.</summary>
internal static class LogLevels
{
    private const string Levels = "LogLevel";
    private const string Everything = "Default";
    private const string OfThrottle = $"{Levels}:Throttle";

    /// <summary>Splits <c>[CATEGORY=]LEVEL</c> into category and level.</summary>
    public static (string Category, string Level) Split(string text)
    {
        var equals = text.LastIndexOf('=');
        return equals > 0 ? (text[..equals], text[(equals + 1)..]) : (Everything, text);
    }

    /// <summary>Returns a sentence for each invalid level in a section <c>Logging</c>.</summary>
    public static IEnumerable<string> FaultsOf(IConfiguration section) => section.AsEnumerable(makePathsRelative: true)
        .Where(pair => pair.Key.Contains($"{Levels}:", StringComparison.OrdinalIgnoreCase)
            && pair.Value is not null
            && !Enum.GetNames<LogLevel>().Contains(pair.Value, StringComparer.OrdinalIgnoreCase))
        .Select(pair => $"The log level {ServerConfiguration.LoggingSection}:{pair.Key} is '{pair.Value}'; use one of {string.Join(", ", Enum.GetNames<LogLevel>())}.");

    /// <summary>Adds the log. It leaves out errors that stop the start, because they are thrown and reported separately.</summary>
    /// <param name="logging">The logging builder to configure.</param>
    /// <param name="section">The section <c>Logging</c>.</param>
    /// <param name="given">Levels that override the section, see <see cref="Split"/>.</param>
    public static void Add(ILoggingBuilder logging, IConfiguration section, IReadOnlyList<string> given)
    {
        logging.SetMinimumLevel(LogLevel.Warning)
            .AddFilter("Throttle", LogLevel.Information)
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
        LogFormat.AddTo(logging);

        var levels = new ConfigurationBuilder()
            .AddConfiguration(section)
            .AddInMemoryCollection(given.Select(Split).Select(pair => KeyValuePair.Create($"{Levels}:{pair.Category}", (string?)pair.Level)))
            .Build();

        // Throttle's own messages have a separate default level. A level for all categories must override this default, too.
        logging.AddConfiguration(new ConfigurationBuilder()
            .AddConfiguration(levels)
            .AddInMemoryCollection([KeyValuePair.Create(OfThrottle, levels[OfThrottle] ?? levels[$"{Levels}:{Everything}"])])
            .Build());
    }
}
