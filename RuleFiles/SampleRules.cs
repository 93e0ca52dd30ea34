using System.ComponentModel;

namespace Throttle.Server.RuleFiles;

/// <summary>The rules of a node that starts without a rule file: <c>samples/rules.yaml</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SampleRules
{
    private const string Resource = "Throttle.Server.samples.rules.yaml";

    /// <summary>The text of the file, including comments.</summary>
    public static string Text { get; } = ReadText();

    private static string ReadText()
    {
        using var stream = typeof(SampleRules).Assembly.GetManifestResourceStream(Resource)
            ?? throw new InvalidOperationException($"The resource '{Resource}' is missing from the build.");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
