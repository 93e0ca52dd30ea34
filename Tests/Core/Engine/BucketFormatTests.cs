using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

public sealed class BucketFormatTests
{
    /// <summary>Version 0.2.0 stored these bytes. If their form changes, it needs a new format, and the old one must stay readable.</summary>
    private const string Format2 = """
        yQAAAAAAAAAAAgAAAAAAAAABAAAAAAAAAAAAAAAAAAAABQAAAAAAAAACAAAAAAAAAAMAAAAAAAAAAQAAAAAAAAA8AAAAAAAAAAEAFq3NEQMA/////////38AAAAAAAAA
        AAAAAAAAAAAAAVp4r80RAwD/////////f///////////AAAAAAAAAAAAAAAAAAAAAAMAAAAAAAAAAMBpKskAAAD/////////////////////spxOrwTFZAH4nHi5KYt0
        vwgAAAAAAAAARgAAAAAAAAABAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAACABatzREDAP////////9/AAAAAAAAAAAAAAAAAAAAAAJAi3lOLQMAAAAAAAAAAAD/////////
        /wAAAAAAAAAAAAAAAAAAAAAIAAAAAAAAAAAAAAAAAAAAFAAAAAAAAABaAAAAAAAAAAIAAAAAAAAABwAAAAAAAABjcmVkaXRzAgAAAAAAAABkAAAAAAAAAFAAAAAAAAAA
        AAAAAAAAAAAxAAAAAAAAAAoCABatzREDAFoAAAAAAAAAAQAAAAAAAAA+636W5ZzkD5yxoInaugeflgAAAAAAAAADABatzREDAP////////9/AAAAAAAAAAAMAAAAAAAA
        AGZpeGVkLXdpbmRvdwUAAAAAAAAA6AMAAAAAAAAAwGkqyQAAAAAAAAAAAAAAAQAAAAAAAAAAAAAAAAAAAAEAAAAAAAAAAQAAAAAAAAADAAAAAAAAAFVUQyEAAAAAAAAA
        AwQAFq3NEQMAAAAWrc0RAwAJAAAAAAAAAAAAAAAAAAAABQAWrc0RAwAAwH/XlhIDAAsAAAAAAAAAAwYAFq3NEQMAAAAWrc0RAwAUAAAAAAAAADIAAAAAAAAA
        """;

    [Fact]
    public void Save_WithAHoldAReceiptAndRestingLimits_HasTheFormAndMeaningOfFormat2()
    {
        const long Now = 1_000 * Ticks.PerDay;
        var bucket = Bucket.Create(new CreditsSpec(100, 80), Now);
        bucket.Run(new AcquireOnceOp(new(new(1, 0, 0, new byte[8]), 2, 3, 4 * Ticks.PerSecond, true) { Call = 5, IsHold = true, Secret = Guid.AllBitsSet }, 60), Now + 1);
        bucket.Run(new CreditOp(70, "order") { Call = 8 }, Now + 2);
        bucket = LimitChange.Apply(bucket, new FixedWindowSpec(1_000, Ticks.PerDay), OnChange.CarryOver, Now + 3);
        bucket.Acquire(9, Now + 4);
        bucket = LimitChange.Apply(bucket, new FixedWindowSpec(50, Ticks.PerSecond), OnChange.CarryOver, Now + 5);
        bucket.Acquire(11, Now + 6);

        var released = Convert.FromBase64String(Format2);

        Assert.Equal(released, Bucket.Restore(bucket.Spec, released).Save());
        Assert.Equal(Meaning(Bucket.Restore(bucket.Spec, released)), Meaning(Bucket.Restore(bucket.Spec, bucket.Save())));
        Assert.Equal(released.Length, bucket.Save().Length);

        static object Meaning(Bucket restored)
        {
            Assert.Equal(90, restored.Balance);
            var ids = string.Join('\n', restored.Ids!.All);
            Assert.Equal(980, LimitChange.Apply(restored, new FixedWindowSpec(1_000, Ticks.PerDay), OnChange.CarryOver, Now + 7).Peek(0, Now + 7).Remaining);
            return ids;
        }
    }
}
