using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Configuration;
using Throttle.AspNetCore.Streams;
using Throttle.Core;
using Throttle.Core.Streams;

namespace Throttle.Tests.AspNetCore;

/// <summary>What the documents say of streams compiles.</summary>
public sealed class DocumentTests
{
    [Fact]
    public async Task Streams_EachLine_Compiles()
    {
        var document = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "library.md"));
        foreach (var (line, _) in Lines([], new MemoryStream(), null!, Pacer.Unlimited, "/"))
        {
            Assert.Contains($"`{line}`", document, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Configuration_OfTheDocument_IsRead()
    {
        var document = Document.Read("docs/aspnetcore.md");
        var builder = WebApplication.CreateSlimBuilder();
        builder.Configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(document.Split("```json\n")[1].Split("```")[0])));

        // snippet: configuration
        builder.Services.AddThrottle(builder.Configuration.GetSection("Throttle"));

        // end snippet
        await using var app = builder.Build();
        Assert.Equal(19, (await app.Services.GetRequiredService<IThrottle>().AcquireAsync([("ip", "192.0.2.7")])).Remaining);
    }

    [Fact]
    public async Task Streams_FirstExample_Copies()
    {
        using var source = new MemoryStream(new byte[1000]);
        using var destination = new MemoryStream();

        // snippet: stream
        await using var limited = source.Throttle(Pacer.Of("256KiB/s", burst: "1MiB"));
        await limited.CopyToAsync(destination);

        // end snippet
        Assert.Equal(1000, destination.Length);
    }

    private static IEnumerable<(string Line, Func<object> Run)> Lines(
        string[] texts, Stream stream, IThrottle throttle, Pacer pacer, string path)
    {
        var items = texts.ToAsyncEnumerable();
        return
        [
            Line(() => items.Throttle(Pacer.Of("100/s"))),
            Line(() => items.Throttle(pacer, item => item.Length)),
            Line(() => stream.Throttle(Pacer.Of("256KiB/s", burst: "1MiB"))),
            Line(() => stream.Throttle(Pacer.Of(throttle, [("path", "/files"), ("user", "42")]))),
            Line(() => Results.File(path).Throttle("256KiB/s", burst: "1MiB")),
            Line(() => Results.File(path).Throttle([("path", "/files"), ("user", "42")])),
        ];
    }

    private static (string Line, Func<object> Run) Line(Func<object> run, [CallerArgumentExpression(nameof(run))] string text = "") =>
        (text["() => ".Length..], run);
}
