using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Throttle.Core;
using Throttle.Core.Text;

namespace Throttle.Server.Hosting;

/// <summary>Reads options from a file, the environment and the command line. Later sources override earlier ones.</summary>
public static class ServerConfiguration
{
    /// <summary>The name of the file, which is in the program's folder.</summary>
    public const string FileName = "appsettings.json";

    /// <summary>The environment variable with the admin token.</summary>
    public const string TokenVariable = "THROTTLE_ADMIN_TOKEN";

    /// <summary>The section of .NET's log levels.</summary>
    public const string LoggingSection = "Logging";

    /// <summary>Reads the three sources as one configuration.</summary>
    /// <param name="folder">The folder of the file. The file may be missing.</param>
    /// <param name="commandLine">The keys and values of the command line.</param>
    /// <param name="options">All known options.</param>
    /// <param name="sections">Sections that other code reads, such as Orleans.</param>
    /// <param name="faults">A sentence for each unknown name, and for each wrong value of an old setting for probes.</param>
    /// <exception cref="ServerStartException">The file is not valid JSON.</exception>
    public static IConfigurationRoot Read(
        string folder,
        IReadOnlyDictionary<string, string?> commandLine,
        IReadOnlyList<ServerOption> options,
        IReadOnlyList<string> sections,
        out IReadOnlyList<string> faults)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(sections);
        var path = Path.Combine(folder, FileName);
        var file = ReadFile(path);
        var environment = new ConfigurationBuilder().AddEnvironmentVariables(ServerOption.VariablePrefix).Build();
        var old = new OldSettings(options);
        var known = options.Select(option => (option.Key, Option: option)).Concat(old.Keys).ToList();
        var merged = new ConfigurationBuilder()
            .AddConfiguration(file).AddInMemoryCollection(old.Translate(file))
            .AddConfiguration(environment).AddInMemoryCollection(old.Translate(environment))
            .AddInMemoryCollection(commandLine).Build();
        faults =
        [
            .. UnknownIn(file).Select(key => $"'{path}' has '{key}', which is no setting.{Nearest.Hint(key, options.Select(option => option.Key))}"),

            // Only names with a section count. Orchestrators derive variables such as THROTTLE_PORT from the name of a service.
            .. UnknownIn(environment).Where(key => key.Contains(':', StringComparison.Ordinal)).Select(key =>
                $"The variable {ServerOption.VariablePrefix}{key.Replace(":", "__", StringComparison.Ordinal)} is no setting."
                + (Nearest.Of(key, options.Select(option => option.Key)) is { } near ? $" Did you mean {options.First(option => option.Key == near).Variable}?" : "")),
            .. old.TranslateProbes(merged),
        ];
        return merged;

        IEnumerable<string> UnknownIn(IConfiguration configuration) =>
            configuration.AsEnumerable()
                .Where(pair => !configuration.GetSection(pair.Key).GetChildren().Any())
                .Select(pair => pair.Key)
                .Where(key => !sections.Append(LoggingSection).Any(section => key.StartsWith($"{section}:", StringComparison.OrdinalIgnoreCase))
                    && !known.Exists(name => IsKeyOf(name.Option, name.Key, key)));
    }

    /// <summary>Whether a key belongs to an option. The file may contain an array for an option with several values.</summary>
    private static bool IsKeyOf(ServerOption option, string name, string key) =>
        string.Equals(name, key, StringComparison.OrdinalIgnoreCase)
        || (option.TakesMany && key.StartsWith($"{name}:", StringComparison.OrdinalIgnoreCase));

    private static IConfigurationRoot ReadFile(string path)
    {
        var bytes = File.Exists(path) ? File.ReadAllBytes(path) : "{}"u8.ToArray();
        _ = SavedText.DecodeValidStart(bytes, out var invalid);
        try
        {
            using var utf8 = new MemoryStream(Encoding.UTF8.GetBytes(SavedText.DecodeLoosely(bytes)));
            var file = new ConfigurationBuilder().AddJsonStream(utf8).Build();

            // An invalid byte in a comment changes no setting.
            return invalid is null || file.AsEnumerable().All(pair => Ascii.IsValid(pair.Key + pair.Value)) ? file : throw invalid;
        }
        catch (Exception e) when (e is JsonException or FormatException or InvalidTextException)
        {
            throw new ServerStartException([$"'{path}' cannot be read: {Errors.FirstLine(invalid ?? e)}"], e);
        }
    }
}
