using System.CommandLine;
using System.IO.Compression;
using Throttle.Silo.Backups;

namespace Throttle.Cli.Data;

/// <summary><c>throttle export</c></summary>
internal static class ExportCommand
{
    /// <summary>The command with its options.</summary>
    public static Command Create(Terminal terminal)
    {
        var file = new Argument<string>("FILE") { Description = "The new file, which is compressed if it ends in .gz; - for standard output." };
        var command = new Command("export", "Write all data of a store to a file. Servers may keep running. Exits with 2 if a record is unreadable.") { file };
        var stores = new StoreArguments(terminal, command);
        command.SetAction(async (result, cancellationToken) =>
        {
            var (store, path, progress) = (stores.Read(result), result.GetRequiredValue(file), new RecordProgress(terminal));
            var count = await (path == "-" ? ExportAsync(terminal.OpenPipe()) : WriteFileAsync(path, ExportAsync)).ConfigureAwait(false);
            terminal.Error.WriteLine($"Exported {Tables.Count(count, "record")}{(progress.Unreadable > 0 ? $", and left out {Tables.Count(progress.Unreadable, "unreadable one")}" : "")}.");
            return progress.Unreadable > 0 ? ExitCodes.No : ExitCodes.Success;

            Task<long> ExportAsync(Stream output) => store.ReadAsync(
                records => new StoreExport(new JsonRecords(records), OfflineStore.Codec, progress.ShowUnreadable)
                    .WriteAsync(output, done => progress.Show("exported", done), cancellationToken),
                cancellationToken);
        });
        return command;
    }

    /// <summary>The file gets its name only when it is whole and on the disk.</summary>
    private static async Task<long> WriteFileAsync(string path, Func<Stream, Task<long>> export)
    {
        var draft = $"{path}.{Path.GetRandomFileName()}.part";
        await using var file = Create(path, draft);
        try
        {
            long count;
            await using (var packed = path.EndsWith(".gz", StringComparison.OrdinalIgnoreCase) ? new GZipStream(file, CompressionLevel.Optimal, leaveOpen: true) : null)
            {
                count = await export(packed ?? (Stream)file).ConfigureAwait(false);
            }

            file.Flush(flushToDisk: true);
            file.Close();
            File.Move(draft, path);
            return count;
        }
        finally
        {
            file.Close();
            File.Delete(draft);
        }
    }

    private static FileStream Create(string path, string draft)
    {
        try
        {
            return path.Length == 0 || Path.Exists(path) ? throw new CliException($"'{path}' exists or is no file name; name a new file.") : PrivateFile.Create(draft);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(FileError.Describe(path, e));
        }
    }
}
