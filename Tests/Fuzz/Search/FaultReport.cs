namespace Throttle.Tests.Fuzz.Search;

/// <summary>Says what is wrong, and how to see it again.</summary>
internal static class FaultReport
{
    /// <summary>Prints a fault.</summary>
    /// <param name="target">The target that found it.</param>
    /// <param name="path">The file with the input.</param>
    /// <param name="fault">What is wrong.</param>
    public static void Print(FuzzTarget target, string path, string fault) => Console.WriteLine(
        $"{target.Name} breaks a promise with '{path}':\n{fault}\nRun it again: dotnet run -c Release --project Tests/Fuzz -- replay {target.Name} '{path}'\n");
}
