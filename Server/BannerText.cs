using System.Globalization;
using Throttle.Server.Hosting;
using Throttle.Server.RuleFiles;

namespace Throttle.Server;

/// <summary>Writes the banner of a server that has started: its addresses, its rules and example commands.</summary>
internal static class BannerText
{
    private const int MostRules = 30;

    public static void Write(TextWriter output, Banner banner, ThrottleServer server, ServerOptions options, RuleFile file)
    {
        foreach (var listener in server.Listeners)
        {
            output.WriteLine(listener.IsHttp ? $"throttle listens on {listener.Address}" : $"throttle speaks {listener.Protocol} on {listener.Address}");
        }

        output.WriteLine(TitleOf(options.Rules, file, options.RulesReadOnly));
        WriteRules(output, banner);
        foreach (var sentence in banner.News)
        {
            output.WriteLine(sentence);
        }

        output.WriteLine(server.AskNeedsToken ? "Try it, with a token (curl -H 'Authorization: Bearer TOKEN', redis-cli -a TOKEN):" : "Try it:");
        foreach (var command in banner.Trials)
        {
            output.WriteLine($"  {command}");
        }

        if (server.VirtualClock is { } clock)
        {
            output.WriteLine($"The clock is virtual: it stands at {clock.GetUtcNow().UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'} until moved:");
            output.WriteLine($"  curl{(server.AdminToken is null ? "" : " -H 'Authorization: Bearer TOKEN'")} {banner.Address}/v1/clock -d '{{\"advance\":\"1.5s\"}}'");
        }

        if (server.IsAdminTokenGenerated)
        {
            output.WriteLine($"Admin token, for edits and resets: {server.AdminToken}");
        }
    }

    private static string TitleOf(string? path, RuleFile file, bool isReadOnly) => (path, file) switch
    {
        (_, { IsInStep: false }) => string.Create(CultureInfo.InvariantCulture, $"Rules from before this start, version {file.Current.Version}:"),
        (null, _) => "Sample rules (name your own with --rules FILE):",
        (_, { Path: null }) => $"Rules of {path}, read once, since it is a pipe:",
        _ when isReadOnly => $"Rules of {path}, watched and read-only:",
        (_, { IsFollowed: true }) => $"Rules of {path}, watched:",
        _ => $"Rules of {path}, read at the start and on SIGHUP:",
    };

    private static void WriteRules(TextWriter output, Banner banner)
    {
        var rules = banner.Rules.Rules;
        if (rules.IsEmpty)
        {
            output.WriteLine("  No rules: everything is allowed.");
        }

        foreach (var line in RuleText.Table([.. rules.Take(MostRules)]))
        {
            output.WriteLine(line);
        }

        if (rules.Length > MostRules)
        {
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"  … and {rules.Length - MostRules:N0} more; 'throttle rules show' lists them all."));
        }
    }
}
