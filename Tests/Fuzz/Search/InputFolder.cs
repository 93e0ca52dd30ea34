using System.Security.Cryptography;

namespace Throttle.Tests.Fuzz.Search;

/// <summary>The inputs that earlier runs have found for one target.</summary>
internal sealed class InputFolder
{
    private readonly string _reached;
    private readonly string _failed;

    /// <summary>Creates the folder, unless there is one.</summary>
    public InputFolder(string folder, string target)
    {
        var own = Path.Combine(folder, target);
        (_reached, _failed) = (Path.Combine(own, "reached"), Path.Combine(own, "failed"));
        StatePath = Path.Combine(own, "state");
        Directory.CreateDirectory(_reached);
        Directory.CreateDirectory(_failed);
    }

    /// <summary>The path of the <see cref="WorkerState"/>.</summary>
    public string StatePath { get; }

    /// <summary>Returns the inputs that reached something new.</summary>
    public IEnumerable<byte[]> Reached() => Directory.GetFiles(_reached).Select(File.ReadAllBytes);

    /// <summary>Removes the inputs that are no longer needed.</summary>
    public void KeepOnly(IEnumerable<byte[]> inputs)
    {
        var names = inputs.Select(NameOf).ToHashSet(StringComparer.Ordinal);
        foreach (var file in Directory.GetFiles(_reached).Where(file => !names.Contains(Path.GetFileName(file))))
        {
            File.Delete(file);
        }
    }

    /// <summary>Adds an input that reaches something new.</summary>
    public void AddReached(byte[] input) => File.WriteAllBytes(Path.Combine(_reached, NameOf(input)), input);

    /// <summary>Adds an input that breaks a promise.</summary>
    /// <returns>The path of its file.</returns>
    public string AddFailed(byte[] input)
    {
        var path = Path.Combine(_failed, NameOf(input));
        File.WriteAllBytes(path, input);
        return path;
    }

    private static string NameOf(byte[] input) => Convert.ToHexStringLower(SHA256.HashData(input).AsSpan(0, 8));
}
