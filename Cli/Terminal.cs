using Spectre.Console;
using Throttle.Cli.Piping;
using Throttle.Core.Text;
using Throttle.Server.Hosting;
using Throttle.Server.RuleFiles;

namespace Throttle.Cli;

/// <summary>The input, the outputs and the clock of the command. Tests replace them.</summary>
internal sealed class Terminal
{
    /// <summary>A terminal over two writers.</summary>
    /// <param name="output">Standard output.</param>
    /// <param name="error">Standard error.</param>
    /// <param name="outputConsole">Tables and colours on standard output.</param>
    /// <param name="errorConsole">The same on standard error.</param>
    public Terminal(TextWriter output, TextWriter error, IAnsiConsole outputConsole, IAnsiConsole errorConsole)
    {
        Output = output;
        Error = error;
        OutputConsole = outputConsole;
        ErrorConsole = errorConsole;
    }

    /// <summary>Standard output as plain text, for what machines read.</summary>
    public TextWriter Output { get; }

    /// <summary>Standard error as plain text.</summary>
    public TextWriter Error { get; }

    /// <summary>Standard output for people.</summary>
    public IAnsiConsole OutputConsole { get; }

    /// <summary>Standard error for people.</summary>
    public IAnsiConsole ErrorConsole { get; }

    /// <summary>Opens standard input as bytes.</summary>
    public Func<Stream> OpenInput { get; init; } = Console.OpenStandardInput;

    /// <summary>Opens standard output as bytes.</summary>
    public Func<Stream> OpenOutput { get; init; } = Console.OpenStandardOutput;

    /// <summary>Opens standard output as bytes, such that a write fails when its reader has gone.</summary>
    public Func<Stream> OpenPipe { get; init; } = StandardOutput.Open;

    /// <summary>The value of an environment variable; null where it is not set.</summary>
    public Func<string, string?> Variable { get; init; } = Environment.GetEnvironmentVariable;

    /// <summary>Whether the process runs only this command, so that the command may change settings of the whole process.</summary>
    public bool OwnsProcess { get; private init; }

    /// <summary>The real clock.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>The terminal of this process.</summary>
    public static Terminal OfProcess()
    {
        var error = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Out = new AnsiConsoleOutput(Console.Error),
            Ansi = Console.IsErrorRedirected ? AnsiSupport.No : AnsiSupport.Detect,
            Interactive = Console.IsErrorRedirected ? InteractionSupport.No : InteractionSupport.Detect,
        });
        var output = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Out = new AnsiConsoleOutput(Console.Out),
            Ansi = Console.IsOutputRedirected ? AnsiSupport.No : AnsiSupport.Detect,
            Interactive = Console.IsOutputRedirected ? InteractionSupport.No : InteractionSupport.Detect,
        });
        return new Terminal(Console.Out, Console.Error, output, error) { OwnsProcess = true };
    }

    /// <summary>The whole of a text file, or of standard input for <c>-</c>.</summary>
    /// <exception cref="CliException">It cannot be read.</exception>
    public string ReadText(string path)
    {
        try
        {
            using var stream = path is "-" ? OpenInput() : File.OpenRead(path);
            return SavedText.Read(stream, RuleFileReader.MaxBytes)
                ?? throw new CliException($"'{path}' is too large: a rule file has at most {RuleFileReader.MaxBytes} bytes.");
        }
        catch (InvalidTextException e)
        {
            throw new CliException(Errors.OfFile(path, [e.Message]));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(FileError.Describe(path, e));
        }
    }
}
