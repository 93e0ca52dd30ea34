using Microsoft.AspNetCore.Http;
using Throttle.Core.Text;

namespace Throttle.Tests.Server.Requests;

/// <summary>Core cannot use ASP.NET Core, but must read paths and hosts as it does.</summary>
public sealed class NormalTextTests
{
    [Fact]
    public void Decode_AnyEscapes_AgreesWithPathString()
    {
        foreach (var text in TextsOf("% 2 F a é / + %2F %25 %20 %41 %C3 %a9 %E2 %82 %AC %F0%9F %98 %80 %C0 %ED %A0 %F4 %90 %FF %E0"))
        {
            Assert.Equal(PathString.FromUriComponent("/" + text).Value, PathText.Decode("/" + text));
        }
    }

    [Fact]
    public void Normalize_AnyPort_AgreesWithHostString()
    {
        foreach (var text in TextsOf("x : [ ] 80x"))
        {
            Assert.Equal(new HostString(text).Host, HostText.Normalize(text));
        }
    }

    private static IEnumerable<string> TextsOf(string pieces)
    {
        var random = new Random(1);
        var all = pieces.Split(' ');
        return Enumerable.Range(0, 100_000).Select(_ => string.Concat(random.GetItems(all, random.Next(7))));
    }
}
