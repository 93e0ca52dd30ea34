namespace Throttle.Tests.Core.Engine;

/// <summary>Builds the cases of a theory.</summary>
internal static class Combinations
{
    /// <summary>Returns each name with each value.</summary>
    public static TheoryData<string, TValue> Of<TValue>(IEnumerable<string> names, params TValue[] values)
    {
        var cases = new TheoryData<string, TValue>();
        foreach (var name in names)
        {
            foreach (var value in values)
            {
                cases.Add(name, value);
            }
        }

        return cases;
    }
}
