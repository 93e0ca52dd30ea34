using System.CommandLine;
using Throttle.Silo.Backups;

namespace Throttle.Cli.Data;

/// <summary><c>throttle salvage</c></summary>
internal static class SalvageCommand
{
    /// <summary>The command with its options.</summary>
    public static Command Create(Terminal terminal)
    {
        var yes = new Option<bool>("--yes") { Description = "Delete the unreadable records of Redis or PostgreSQL. Without it, they are only listed." };
        var command = new Command("salvage", "Keep the readable records of a damaged store. A data folder gets a new database, and keeps the old one.") { yes };
        var stores = new StoreArguments(terminal, command);
        command.SetAction(async (result, cancellationToken) =>
        {
            var (store, salvage) = (stores.Read(result), new Salvage(OfflineStore.Codec, new RecordProgress(terminal).ShowUnreadable));
            var isDryRun = store.Folder is null && !result.GetValue(yes);
            var report = await (store.Folder is { } folder ? salvage.RebuildAsync(folder, cancellationToken)
                : isDryRun ? store.ReadAsync(records => salvage.RepairAsync(records, isDryRun, cancellationToken), cancellationToken)
                : store.ChangeAsync(records => salvage.RepairAsync(records, isDryRun, cancellationToken), mayCreate: false, cancellationToken)).ConfigureAwait(false);
            string?[] lines =
            [
                $"{Tables.Count(report.Readable, "readable record")}, {Tables.Number(report.Unreadable)} unreadable.",
                report.Unreadable == 0 ? null
                    : report.Readable == 0 ? "Nothing was changed: no record is readable, so the store may have another format."
                    : isDryRun ? "Nothing was changed; --yes deletes the unreadable records."
                    : "The unreadable records were removed.",
                report.Kept == 0 ? null : $"Kept {Tables.Count(report.Kept, "intact record")} of a later release, or in JSON from an own silo. An export reads JSON, too.",
                report.HasGaps ? "Parts of the file are lost, so further records may be missing. Compare the balances with your own books." : null,
                report.HasRules || report.Readable == 0 ? null : "The rules are lost; start the server with --rules.",
                report.Aside is null ? null : $"The damaged database is kept as '{report.Aside}'.",
            ];
            terminal.Output.WriteLine(string.Join(terminal.Output.NewLine, lines.OfType<string>()));
            return report.Kept > 0 || (report.Unreadable > 0 && (isDryRun || report.Readable == 0)) ? ExitCodes.No : ExitCodes.Success;
        });
        return command;
    }
}
