using System.CommandLine;

namespace Throttle.Cli.Replay;

/// <summary><c>throttle replay</c></summary>
internal static class ReplayCommand
{
    private const int MaxTop = 10_000;
    private const int DefaultTop = 10;

    /// <summary>The command with its options.</summary>
    public static Command Create(Terminal terminal)
    {
        var rules = CommonOptions.Rules("The rules to try; - is standard input.", isRequired: true);
        var input = new Argument<string>("INPUT")
        {
            Description = "The recording: an access log, CSV or JSON lines, which may be compressed with gzip; - is standard input.",
        };
        var output = new Option<string?>("--out", "-o")
        {
            Description = "Write the answer to each request as a line of JSON. For - they go to standard output, and the report to standard error.",
            HelpName = "FILE",
        };
        var speed = Speed();
        var format = new FormatArguments();
        var top = CommonOptions.Number("--top", 0, MaxTop, DefaultTop, "How many of the most refused keys to show.");
        var strict = new Option<bool>("--strict")
        {
            Description = "Exit with code 1 if a line could not be read, the file is empty or cut short, or the report has a warning.",
        };
        var command = new Command("replay", "Show what rules would have done to recorded traffic.")
        {
            input, rules, output, speed, top, strict,
        };
        format.AddTo(command);
        command.SetAction((result, cancellationToken) =>
        {
            var (formats, chosen) = format.Read(result);
            return new ReplayAction(terminal, new ReplayOptions
            {
                Formats = formats,
                Format = chosen,
                RulesPath = result.GetRequiredValue(rules)!,
                InputPath = result.GetRequiredValue(input),
                OutputPath = result.GetValue(output),
                Speed = ReplaySpeed.TryParse(result.GetRequiredValue(speed), out var factor) ? factor : null,
                Top = (int)(result.GetValue(top) ?? DefaultTop),
                IsStrict = result.GetValue(strict),
            }).RunAsync(cancellationToken);
        });
        return command;
    }

    private static Option<string> Speed()
    {
        var speed = new Option<string>("--speed")
        {
            Description = "The speed: max, or a factor of the recorded speed, such as 1x, 10x or 0.5x.",
            HelpName = "SPEED",
            DefaultValueFactory = _ => "max",
        };
        speed.Validators.Add(result =>
        {
            if (result.Tokens.Count == 1 && !ReplaySpeed.TryParse(result.Tokens[0].Value, out _))
            {
                result.AddError($"--speed is '{result.Tokens[0].Value}'; use max, or a factor from 0.000001x to 1000000000x.");
            }
        });
        return speed;
    }
}
