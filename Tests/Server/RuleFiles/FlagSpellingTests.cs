using Throttle.Core.Limiters;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.RuleFiles;

public sealed class FlagSpellingTests
{
    [Theory]
    [InlineData("True", true)]
    [InlineData("TRUE", true)]
    [InlineData("False", false)]
    [InlineData("FALSE", false)]
    public void Flag_InEachSpellingOfYaml_IsRead(string text, bool value) =>
        Assert.Equal(new BlockSpec(null, value), RuleFileReader.ReadRule($"limit: {{ algorithm: block, forbidden: {text} }}", "r").Limit);
}
