using System.CommandLine;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;
using Throttle.Server.Replay;

namespace Throttle.Cli.Replay;

/// <summary>The options of <c>throttle replay</c> that say how a recording is written and what its requests mean.</summary>
internal sealed class FormatArguments
{
    private const string Ignore = "ignore";
    private const string Exact = "exact";
    private const string UnlessSet = "Unless this is set, the limits of both readings apply.";
    private static readonly string[] Spellings = ["keep", Ignore];

    private readonly Option<string> _format = new("--format", "-f")
    {
        Description = $"The format of the recording: {string.Join(", ", ReplayFormats.Names)}, or a pattern in the syntax of nginx's log_format, "
            + "such as '$remote_addr [$time_local] \"$request\" $status'. auto finds the format by the first line that it can read.",
        HelpName = "FORMAT",
        DefaultValueFactory = _ => ReplayFormats.Auto,
    };

    private readonly Option<string?> _at = new("--at")
    {
        Description = "For JSON lines, CSV and W3C logs: the field with the time. a.b is the field b of the object a.",
        HelpName = "FIELD",
    };

    private readonly Option<string[]> _attributes = new("--attribute", "-a")
    {
        Description = "For JSON lines, CSV and W3C logs: an attribute and the field with its value, such as ip=client.address or path=url. Can be repeated.",
        HelpName = "NAME=FIELD",
        DefaultValueFactory = _ => [],
    };

    private readonly Option<string[]> _proxies = new("--trusted-proxies")
    {
        Description = "The proxies that are trusted to name the client in X-Forwarded-For: addresses and networks such as 192.168.1.7,10.0.0.0/8, "
            + "or none. Can be repeated. Without it, all private addresses are trusted.",
        HelpName = "NETWORK",
    };

    private readonly Option<string> _encodedSlash = Choice("--encoded-slash", ["refuse", "keep", "split"], "How the application reads %2F in a path: not at all, as a part of its segment, or as a slash.");

    private readonly Option<string> _pathCase = Choice(
        "--path-case", Spellings, $"Whether /LOGIN and /login are different paths (keep) or the same (ignore). {UnlessSet}");

    private readonly Option<string> _lastSlash = Choice(
        "--last-slash", Spellings, $"Whether /login/ and /login are different paths (keep) or the same (ignore). {UnlessSet}");

    private readonly Option<string> _spellings = Choice(
        "--spellings",
        ["all", Exact],
        "Whether a rule also counts another case, a last slash, ;parameters, and HEAD for GET (all), or not (exact).");

    /// <summary>Adds them.</summary>
    public void AddTo(Command command)
    {
        _format.CompletionSources.Add(ReplayFormats.Names.ToArray());
        _proxies.Validators.Add(result =>
        {
            try
            {
                _ = ProxiesOf(result.Tokens.Select(token => token.Value));
            }
            catch (FormatException e)
            {
                result.AddError($"--trusted-proxies: {e.Message}");
            }
        });
        foreach (var option in (Option[])[_format, _at, _attributes, _proxies, _encodedSlash, _pathCase, _lastSlash, _spellings])
        {
            command.Add(option);
        }

        command.Validators.Add(result =>
        {
            // Defaults are not there yet, and a faulty choice is an error of its own.
            if (!result.Children.Any(child => child.Errors.Any()) && FaultOf(result.GetValue(_format) ?? ReplayFormats.Auto, result.GetValue(_at), result.GetValue(_attributes) ?? []) is { } fault)
            {
                result.AddError(fault);
            }
        });
    }

    /// <summary>The formats and the one that was chosen; the rest of the options is another's to add.</summary>
    public (ReplayFormats Formats, IReplayFormat? Format) Read(ParseResult result)
    {
        var ignored = IgnoredSpelling.Names
            | (result.GetValue(_pathCase) == Ignore ? IgnoredSpelling.PathCase : IgnoredSpelling.None)
            | (result.GetValue(_lastSlash) == Ignore ? IgnoredSpelling.LastSlash : IgnoredSpelling.None);
        var stated = result.GetResult(_pathCase) is { Implicit: false } ? OtherSpellings.PathCase : OtherSpellings.None;
        stated |= result.GetResult(_lastSlash) is { Implicit: false } ? OtherSpellings.LastSlash : OtherSpellings.None;
        var formats = new ReplayFormats(new RequestForm
        {
            EncodedSlash = Enum.Parse<EncodedSlash>(result.GetValue(_encodedSlash)!, ignoreCase: true),
            Ignored = ignored,
            Spellings = result.GetValue(_spellings) == Exact ? OtherSpellings.None : OtherSpellings.All & ~stated,
            Proxies = result.GetValue(_proxies) is [_, ..] proxies ? ProxiesOf(proxies) : null,
        });
        return (formats, formats.Parse(result.GetValue(_format)!, result.GetValue(_at), result.GetValue(_attributes) ?? []));
    }

    private static TrustedProxies ProxiesOf(IEnumerable<string> lists) =>
        TrustedProxies.Parse(lists.SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries)));

    private static string? FaultOf(string name, string? at, string[] attributes)
    {
        try
        {
            _ = new ReplayFormats(new RequestForm()).Parse(name, at, attributes);
            return null;
        }
        catch (FormatException e)
        {
            return e.Message;
        }
    }

    private static Option<string> Choice(string name, string[] values, string description)
    {
        var option = new Option<string>(name) { Description = description, HelpName = string.Join('|', values), DefaultValueFactory = _ => values[0] };
        option.CompletionSources.Add(values);
        option.Validators.Add(result =>
        {
            if (result.Tokens.Count == 1 && !values.Contains(result.Tokens[0].Value, StringComparer.Ordinal))
            {
                result.AddError($"{name} is '{result.Tokens[0].Value}'; use {string.Join(", ", values)}.");
            }
        });
        return option;
    }
}
