using System.Globalization;
using System.Text;

namespace Throttle.Server.RuleFiles;

/// <summary>Notes that an edit could not be written to the rule file, so that the next start does not undo it.</summary>
/// <param name="folder">The server's data folder.</param>
internal sealed class MissedEdit(string folder)
{
    private readonly string _path = Path.Combine(folder, "rules.unwritten");

    /// <param name="mark">Identifies the content that the file has kept.</param>
    /// <param name="version">The version of the rules that the file lacks.</param>
    public Task NoteAsync(string mark, long version) =>
        AtomicFile.WriteAsync(_path, Encoding.UTF8.GetBytes(TextOf(mark, version)), CancellationToken.None);

    /// <summary>Whether neither the file nor the rules have changed since <see cref="NoteAsync"/>.</summary>
    public bool IsOf(string mark, long version) => File.Exists(_path) && File.ReadAllText(_path) == TextOf(mark, version);

    public void Forget() => File.Delete(_path);

    private static string TextOf(string mark, long version) => string.Create(CultureInfo.InvariantCulture, $"{mark} {version}");
}
