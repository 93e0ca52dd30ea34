using Spectre.Console;
using Throttle.Core.Rules;
using Throttle.Server.Replay;

namespace Throttle.Cli.Replay;

/// <summary>Reads a recording, replays it, and reports.</summary>
internal sealed class ReplayAction(Terminal terminal, ReplayOptions options)
{
    private const string Standard = "-";

    private bool WritesToStandardOutput => string.Equals(options.OutputPath, Standard, StringComparison.Ordinal);

    private IAnsiConsole Console => WritesToStandardOutput ? terminal.ErrorConsole : terminal.OutputConsole;

    /// <summary>Runs the command.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(CancellationToken cancellationToken)
    {
        CheckPaths();
        var rules = RuleLoading.Load(terminal, options.RulesPath);
        using var input = OpenInput();
        using var output = OpenOutput();
        ReplayTotals? totals = null;
        ReplayLines? lines = null;
        try
        {
            await WithProgressAsync(async progress =>
            {
                lines = ReadLines(input, progress, cancellationToken);
                totals = await ReplayAsync(rules, lines, output, progress, cancellationToken).ConfigureAwait(false);
            }).ConfigureAwait(false);
            new ReplayReport(Console, options).Show(lines!, totals!);
            CheckReadable(lines!);
            if (options.IsStrict && lines!.Sorted.Count == 0)
            {
                throw new CliException($"'{options.InputPath}' has no request, so no rule was tested.");
            }

            var isWhole = lines!.Unreadable.Count + totals!.Failed.Count + totals.Warnings.Count == 0 && !lines.EndsEarly;
            return options.IsStrict && !isWhole ? ExitCodes.Error : ExitCodes.Success;
        }
        finally
        {
            lines?.Dispose();
        }
    }

    private void CheckPaths()
    {
        if (string.Equals(options.RulesPath, Standard, StringComparison.Ordinal)
            && string.Equals(options.InputPath, Standard, StringComparison.Ordinal))
        {
            throw new CliException("Rules and recording cannot both come from standard input; name a file for one of them.");
        }

        if (options.OutputPath is { } output && !WritesToStandardOutput
            && (IsSame(output, options.InputPath) || IsSame(output, options.RulesPath)))
        {
            throw new CliException($"--out is '{output}', which is read; name another file.");
        }
    }

    /// <summary>Explains why no line could be read; most likely the log has another format.</summary>
    private void CheckReadable(ReplayLines lines)
    {
        if (lines.Sorted.Count > 0 || lines.FirstUnread is not { } first)
        {
            return;
        }

        var isGiven = options.Format is not null;
        throw new CliException(FormattableString.Invariant(
            $"'{options.InputPath}': no line can be read{(isGiven ? $" as {first.Format}" : "")}. Line {first.Number} looks like this: {first.Text}")
            + Environment.NewLine
            + (isGiven ? Better(first) : $"  It is most like the format {first.Format}, but {first.Fault}. Name the format with --format, or the field with the time with --at; see 'throttle replay --help'."));
    }

    private string Better(UnreadLine first) => first.ReadableAs is { } other && other != first.Format
        ? $"  It has the format {other}; use --format {other}."
        : $"  As {first.Format} it is faulty: {first.Fault}.";

    private static bool IsSame(string a, string b) =>
        string.Equals(Path.GetFullPath(a), Path.GetFullPath(b), StringComparison.Ordinal);

    private ReplayInput OpenInput()
    {
        try
        {
            return ReplayInput.Open(options.InputPath, terminal.OpenInput);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new CliException(FileError.Describe(options.InputPath, e));
        }
        catch (FormatException e)
        {
            throw new CliException(e.Message);
        }
    }

    private Stream? OpenOutput()
    {
        if (options.OutputPath is not { } path)
        {
            return null;
        }

        try
        {
            return WritesToStandardOutput ? terminal.OpenOutput() : new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.Read);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(FileError.Describe(path, e));
        }
    }

    private ReplayLines ReadLines(ReplayInput input, ReplayProgress? progress, CancellationToken cancellationToken)
    {
        try
        {
            return ReplayLines.Read(
                input,
                options.Formats,
                options.Format,
                progress is null ? null : position => progress.Reading(position, input.Length),
                cancellationToken: cancellationToken);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            throw new CliException(FileError.Describe(options.InputPath, e));
        }
    }

    private async Task<ReplayTotals> ReplayAsync(
        RuleSet rules, ReplayLines lines, Stream? output, ReplayProgress? progress, CancellationToken cancellationToken)
    {
        try
        {
            return await TrafficReplay.RunAsync(
                rules,
                lines,
                output,
                options.Speed is { } factor ? new ReplayPace(factor, terminal.Clock, lines.Sorted.First) : null,
                progress is null ? null : done => progress.Replaying(done, lines.Sorted.Count),
                cancellationToken).ConfigureAwait(false);
        }
        catch (IOException e) when (output is not null)
        {
            throw new CliException(FileError.Describe(options.OutputPath!, e));
        }
    }

    /// <summary>Shows progress bars if standard error is a terminal and has no other output.</summary>
    private async Task WithProgressAsync(Func<ReplayProgress?, Task> work)
    {
        if (!Console.Profile.Capabilities.Interactive || !Console.Profile.Capabilities.Ansi || WritesToStandardOutput)
        {
            await work(null).ConfigureAwait(false);
            return;
        }

        await Console.Progress()
            .AutoClear(true)
            .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new RemainingTimeColumn())
            .StartAsync(context => work(new ReplayProgress(context)))
            .ConfigureAwait(false);
    }
}
