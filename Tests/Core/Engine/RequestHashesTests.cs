using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Throttle.Core;
using Throttle.Core.Buckets;

namespace Throttle.Tests.Core.Engine;

public sealed class RequestHashesTests
{
    /// <summary>Buckets have stored these hashes since the first release.</summary>
    [Theory]
    [InlineData("42", 1)]
    [InlineData("€", 256)]
    [InlineData("ä😀", 5_000)]
    public void Of_ARequest_HasTheHashesOfEarlierReleases(string piece, int count)
    {
        var value = string.Concat(Enumerable.Repeat(piece, count));
        var request = new ThrottleRequest([("user", value), ("Zone", "b"), ("plan", "z"), ("plan", "a")], 1234) { Rule = "api", Id = new("job-ä") };

        var note = RequestNote.Of(request);

        var content = $"1234\napi\n\n4Zone=1b\n4plan=1z\n4plan=1a\n4user={value.Length}{value}";
        Assert.Equal(BinaryPrimitives.ReadInt64LittleEndian(Sha256(content)), note.Content);
        Assert.Equal(new(Sha256("job-ä")[..16]), note.Id);
        Assert.Equal(new(Sha256(value)[..16]), RequestNote.IdOf(value));
        Assert.Equal(new(Sha256($"refund\n{value}")[16..]), RequestNote.ReceiptId("refund", value));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(16)]
    [InlineData(17)]
    public void OfContent_FewOrManyAttributes_SortsThemAlike(int count)
    {
        (string Name, string Value)[] attributes = [.. Enumerable.Range(0, count).Select(i => ($"{i * 7 % 5}", $"{99 - i}"))];

        var hash = RequestHashes.OfContent(new([.. attributes]));

        var lines = attributes.OrderBy(each => each.Name, StringComparer.Ordinal).Select(each => $"\n1{each.Name}=2{each.Value}");
        Assert.Equal(BinaryPrimitives.ReadInt64LittleEndian(Sha256($"1\n\n{string.Concat(lines)}")), hash);
    }

    [Fact]
    public void NextSecret_OnSeveralThreads_NeverRepeats()
    {
        var secrets = ParallelEnumerable.Range(0, 10_000).Select(_ => RequestHashes.NextSecret()).ToHashSet();

        Assert.Equal(10_000, secrets.Count);
        Assert.DoesNotContain(Guid.Empty, secrets);
    }

    private static byte[] Sha256(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
}
