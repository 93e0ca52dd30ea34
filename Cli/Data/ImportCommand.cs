using System.CommandLine;
using Throttle.Silo.Backups;

namespace Throttle.Cli.Data;

/// <summary><c>throttle import</c></summary>
internal static class ImportCommand
{
    private const string Help =
        "Fill an empty store from an export, while no server uses it. Repeat the command if it was interrupted. Exits with 2 if the export may lack records.";

    /// <summary>The command with its options.</summary>
    public static Command Create(Terminal terminal)
    {
        var file = new Argument<string>("FILE") { Description = "A file of 'throttle export'; - for standard input." };
        var replace = new Option<bool>("--replace") { Description = "Delete the data in the store first." };
        var command = new Command("import", Help) { file, replace };
        var stores = new StoreArguments(terminal, command);
        command.SetAction(async (result, cancellationToken) =>
        {
            var (store, path, progress) = (stores.Read(result), result.GetRequiredValue(file), new RecordProgress(terminal));
            await using var input = Open(terminal, path);

            // The export is read twice, so that a damaged one changes nothing.
            await using var copy = input.CanSeek ? null : PrivateFile.Create(Path.Combine(Path.GetTempPath(), Path.GetRandomFileName()), FileOptions.DeleteOnClose);
            await (copy is null ? Task.CompletedTask : input.CopyToAsync(copy, cancellationToken)).ConfigureAwait(false);
            var import = await CheckAsync(copy ?? input, path, progress, cancellationToken).ConfigureAwait(false);
            var isNew = await store.ChangeAsync(
                records => import.WriteAsync(records, OfflineStore.Codec, result.GetValue(replace), done => progress.Show("imported", done, import.Count), cancellationToken),
                mayCreate: true,
                cancellationToken).ConfigureAwait(false);
            terminal.Output.WriteLine($"{(isNew ? "Imported" : "The store already holds these")} {Tables.Count(import.Count, "record")}.");
            return ReportGaps(terminal, import);
        });
        return command;
    }

    private static int ReportGaps(Terminal terminal, StoreImport import)
    {
        string?[] lines =
        [
            import.Foreign == 0 ? null : $"Left out {Tables.Count(import.Foreign, "record")} of grains that are not Throttle's.",
            import.Unreadable == 0 ? null : $"The export is not whole: it has left out {Tables.Count(import.Unreadable, "unreadable record")}.",
            import.Repeated == 0 ? null
                : $"The export repeats {Tables.Count(import.Repeated, "record")}, and has no checksum. "
                    + "Unless it is from Redis, which can repeat records, others are missing.",
        ];
        Array.ForEach([.. lines.OfType<string>()], terminal.Error.WriteLine);
        return import.Unreadable + import.Repeated > 0 ? ExitCodes.No : ExitCodes.Success;
    }

    private static Stream Open(Terminal terminal, string path)
    {
        try
        {
            return path == "-" ? terminal.OpenInput() : File.OpenRead(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(FileError.Describe(path, e));
        }
    }

    private static async Task<StoreImport> CheckAsync(Stream file, string path, RecordProgress progress, CancellationToken cancellationToken)
    {
        try
        {
            return await StoreImport.CheckAsync(new(file, LineLimit.OfProcess), done => progress.Show("checked", done), cancellationToken).ConfigureAwait(false);
        }
        catch (InvalidDataException e)
        {
            throw new CliException($"'{path}' cannot be imported: {e.Message} Nothing was changed.");
        }
    }
}
