using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Spectre.Console;
using Throttle.Cli.Nodes;
using Throttle.Core.Time;

namespace Throttle.Cli.Overrides;

/// <summary><c>throttle overrides</c>: limits of single keys.</summary>
internal static class OverridesCommand
{
    private const string Key = "KEY";
    private const int MaxPage = 1_000;
    private static readonly string[] Words = ["unlimited", "block"];

    /// <summary>The command with those below it.</summary>
    public static Command Create(Terminal terminal) =>
        new("overrides", "Give single keys another limit than their rule has, for some time or for good.") { Set(terminal), List(terminal), Remove(terminal) };

    private static Command Set(Terminal terminal)
    {
        var (rule, key) = (Rule(), new Argument<string>(Key) { Description = "The key, or a pattern such as 'acme-*' or '*@example.com'; '' for a rule without a key." });
        var limit = new Argument<string?>("LIMIT")
        {
            Description = "'unlimited', 'block', or other numbers for the algorithm of the rule or of a plan, as in a rule file: "
                + "'capacity: 100, refill: 100/m'.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var plan = new Option<string?>("--plan") { Description = "Put the key on this plan, in place of LIMIT.", HelpName = "PLAN" };
        var until = new Option<string?>("--until")
        {
            Description = "When the override ends by itself: a duration such as 8h, a time of the day such as 18:00, or an instant such as 2026-01-01T18:00:00Z.",
            HelpName = "TIME",
        };
        var (reason, server) = (Reason(), Server(terminal));
        var command = new Command("set", "Set the limit of a key, or of all keys that fit a pattern.")
        {
            rule, key, limit, plan, until, reason,
        };
        RequireOne(command, limit, plan);
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result);
            var end = result.GetValue(until) is { } text ? await EndAsync(terminal, node, text, cancellationToken).ConfigureAwait(false) : null;
            var body = LineOf(result.GetValue(limit), result.GetValue(plan))
                + (end is null ? "" : $"until: {end}\n")
                + (result.GetValue(reason) is { } why ? $"reason: {JsonSerializer.Serialize(why)}\n" : "");
            var set = NodeAnswer.Read<NodeOverride>(
                await node.SetOverrideAsync(result.GetRequiredValue(rule), result.GetRequiredValue(key), body, cancellationToken).ConfigureAwait(false));
            terminal.Output.WriteLine($"Rule '{set.Rule}' now has this limit for '{Tables.Printable(set.Key)}'{(set.Until is { } ends ? $" until {Show(ends)}" : "")}: {set.Limit}");
            var ofNode = await node.GetWarningAsync(cancellationToken).ConfigureAwait(false);
            foreach (var warning in new[] { set.Warning, ofNode }.OfType<string>())
            {
                terminal.Error.WriteLine($"warning: {Tables.Printable(warning)}");
            }

            return ExitCodes.Success;
        });
        return command;
    }

    private static Command List(Terminal terminal)
    {
        var rule = new Argument<string?>("RULE") { Description = "Only the overrides of this rule.", Arity = ArgumentArity.ZeroOrOne };
        var limit = CommonOptions.Number("--limit", 1, MaxPage, 100, "The most overrides to show.", "-n");
        var (server, json) = (new ServerArguments(terminal, ServerArguments.TokenToRead), CommonOptions.Json("Write the server's answer as JSON."));
        var command = new Command("list", "Show the keys that have another limit than their rule.") { rule, limit, json };
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result);
            var body = await node.GetOverridesAsync(result.GetValue(rule), result.GetValue(limit)!.Value, cancellationToken).ConfigureAwait(false);
            if (result.GetValue(json))
            {
                terminal.Output.WriteLine(body);
            }
            else
            {
                Show(terminal, NodeAnswer.Read<NodeOverrides>(body));
            }

            return ExitCodes.Success;
        });
        return command;
    }

    private static Command Remove(Terminal terminal)
    {
        var (rule, key) = (Rule(), new Argument<string>(Key) { Description = "The key or the pattern, as it was set or as 'overrides list' shows it." });
        var (reason, server) = (Reason(), Server(terminal));
        var command = new Command("remove", "Remove an override. The stored plan beneath it applies, or else the rule.")
        {
            rule, key, reason,
        };
        server.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            using var node = server.Connect(result);
            var removal = new OverrideRemoval(terminal, node, result.GetRequiredValue(rule), result.GetRequiredValue(key));
            return await removal.RunAsync(result.GetValue(reason), cancellationToken).ConfigureAwait(false);
        });
        return command;
    }

    private static Argument<string> Rule() => new("RULE") { Description = "The id of the rule." };

    private static Option<string?> Reason() => new("--reason") { Description = "The reason, for the audit log.", HelpName = "TEXT" };

    private static ServerArguments Server(Terminal terminal) => new(terminal, ServerArguments.TokenToEdit);

    private static void RequireOne(Command command, Argument limit, Option plan) => command.Validators.Add(result =>
    {
        var hasLimit = result.GetResult(limit) is { Tokens.Count: > 0 };
        var hasPlan = result.GetResult(plan) is not null;
        if (hasLimit == hasPlan)
        {
            result.AddError(hasLimit ? "LIMIT and --plan cannot be combined; use one of them." : "LIMIT is missing; give it, or --plan.");
        }
    });

    private static string LineOf(string? limit, string? plan) =>
        limit is null ? $"plan: {JsonSerializer.Serialize(plan)}\n" : $"limit: {{ {Fields(limit)} }}\n";

    /// <summary>Returns the limit as the fields of a mapping.</summary>
    private static string Fields(string limit)
    {
        limit = limit.Trim();
        return Words.Contains(limit, StringComparer.Ordinal) ? $"algorithm: {limit}"
            : limit.StartsWith('{') && limit.EndsWith('}') ? limit[1..^1]
            : limit;
    }

    /// <summary>Returns an end as an instant. Durations and times of the day count from the server's clock.</summary>
    private static async Task<string> EndAsync(Terminal terminal, NodeClient node, string text, CancellationToken cancellationToken)
    {
        var isTime = TimeOnly.TryParseExact(text, "H:mm", CultureInfo.InvariantCulture, DateTimeStyles.None, out var time);
        if (!isTime && !Durations.TryParse(text, out _, out _))
        {
            return text;
        }

        var now = await node.GetNowAsync(cancellationToken).ConfigureAwait(false);
        if (!isTime)
        {
            return Show(now.AddTicks(Durations.Parse(text)));
        }

        var zone = terminal.Clock.LocalTimeZone;
        var today = TimeZoneInfo.ConvertTime(now, zone).Date;
        var end = today + time.ToTimeSpan();
        end = TimeZoneInfo.ConvertTimeToUtc(end, zone) <= now.UtcDateTime ? end.AddDays(1) : end;
        return Show(TimeZoneInfo.ConvertTimeToUtc(end, zone));
    }

    private static string Show(DateTimeOffset instant) => instant.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture);

    private static void Show(Terminal terminal, NodeOverrides page)
    {
        if (page.Overrides.Count == 0)
        {
            terminal.Output.WriteLine("There are no overrides.");
            return;
        }

        var table = Tables.Create("Rule", "Key", "Limit", "Until (UTC)", "Author", "Reason");
        table.Columns[3].NoWrap = true;
        foreach (var one in page.Overrides)
        {
            table.AddRow(
                Tables.Text(one.Rule),
                Tables.Text(one.Key),
                Tables.Text(one.Resting is null ? one.Limit : $"(resting) {one.Limit}"),
                Tables.Text(one.Until?.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture) ?? ""),
                Tables.Text(one.Author),
                Tables.Text(one.Reason ?? ""));
        }

        terminal.OutputConsole.Write(table);
        if (page.Next is not null)
        {
            terminal.Output.WriteLine("There are more; --limit shows them.");
        }
    }
}
