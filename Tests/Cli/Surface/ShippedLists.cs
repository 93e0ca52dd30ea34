using System.Security.Cryptography;
using System.Text;

namespace Throttle.Tests.Cli.Surface;

/// <summary>The released lists of a checkout. Checksums keep an edit of a list from hiding a break, also without git history.</summary>
internal sealed class ShippedLists(string root)
{
    /// <summary>The folder of the baselines, from the root.</summary>
    public const string Folder = "Tests/Cli/Surface/Baselines";

    private const string Header = "#nullable enable";

    private string Checksums => Path.Combine(root, Folder, "checksums.txt");

    /// <summary>Returns a sentence for each list that was edited or deleted, and for each line that declares a removal.</summary>
    public IReadOnlyList<string> Check()
    {
        var changed = ComputeChecksums().ToHashSet();
        changed.SymmetricExceptWith(File.ReadLines(Checksums));
        return
        [
            .. changed.Select(line => $"{line.Split(' ')[0]} is not as it was released. Restore it; only 'scripts/surface release' changes it.").Distinct(),
            .. from list in Find().Select(UnshippedOf)
               from line in Read(list)
               where line.Contains("*REMOVED*", StringComparison.Ordinal)
               select $"{list} removes a released member. Keep the member: {line}",
        ];
    }

    /// <summary>Moves all additions into the released lists. If <see cref="Check"/> finds faults, returns them and changes nothing.</summary>
    public IReadOnlyList<string> Release()
    {
        var faults = Check();
        if (faults.Count == 0)
        {
            foreach (var list in Find())
            {
                var header = File.ReadLines(Path.Combine(root, list)).Where(line => line == Header).ToList();
                Write(list, [.. header, .. Read(list).Union(Read(UnshippedOf(list))).Order(StringComparer.OrdinalIgnoreCase)]);
                Write(UnshippedOf(list), header);
            }

            Write(Checksums, [.. ComputeChecksums()]);
        }

        return faults;
    }

    private static string UnshippedOf(string list) => list.Replace(".Shipped.", ".Unshipped.", StringComparison.Ordinal);

    // A type that is forwarded to another assembly keeps its promise. The analyzer checks the forwarder.
    private static string WithoutForwarding(string line) => line.Split(" (forwarded, contained in ")[0];

    // The empty list of a new project promises nothing yet, so it has no checksum.
    private IEnumerable<string> ComputeChecksums() =>
        from list in Find()
        let text = string.Join('\n', Read(list).Select(WithoutForwarding).Order(StringComparer.Ordinal))
        where text.Length > 0
        select $"{list} {Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))}";

    private IEnumerable<string> Find() => Directory.GetDirectories(root).Select(project => Path.Combine(project, "PublicAPI.Shipped.txt")).Where(File.Exists)
        .Concat(Directory.GetFiles(Path.Combine(root, Folder), "*.Shipped.txt"))
        .Select(path => Path.GetRelativePath(root, path).Replace('\\', '/'))
        .Order(StringComparer.Ordinal);

    private IEnumerable<string> Read(string list) => File.ReadAllLines(Path.Combine(root, list)).Where(line => line is not ("" or Header));

    private void Write(string list, List<string> lines) => File.WriteAllText(Path.Combine(root, list), string.Concat(lines.Select(line => $"{line}\n")));
}
