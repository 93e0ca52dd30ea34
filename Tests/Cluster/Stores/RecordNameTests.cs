using System.Text;

namespace Throttle.Tests.Cluster.Stores;

public sealed class RecordNameTests
{
    [Fact]
    public void ToUtf8_WithABufferOfAnySize_HasTheBytesOfTheText()
    {
        foreach (var name in RecordsContract.OddKeys.Concat(["a\uD800", "\uDC00b"]).Select(RecordsContract.Name))
        {
            var expected = Encoding.UTF8.GetBytes(name.ToString());
            Assert.All(Enumerable.Range(0, 60), size => Assert.True(name.ToUtf8(new byte[size]).SequenceEqual(expected)));
        }
    }
}
