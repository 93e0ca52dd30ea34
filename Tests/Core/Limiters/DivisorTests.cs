using Throttle.Core.Limiters;

namespace Throttle.Tests.Core.Limiters;

public sealed class DivisorTests
{
    [Fact]
    public void Divide_AroundMultiplesOfAnySize_EqualsTheOperator()
    {
        var random = new Random(1);
        for (var i = 0; i < 20_000; i++)
        {
            var value = i < 63 ? 1L << i : Math.Max(1, random.NextInt64() >> random.Next(63));
            var any = random.NextInt64() >> random.Next(63);
            var multiple = any / value * value;
            long[] dividends = [0, any, multiple, Math.Max(0, multiple - 1), long.MaxValue, long.MaxValue / value * value];

            Assert.All(dividends, dividend => Assert.Equal(dividend / value, new Divisor(value).Divide(dividend)));
        }
    }
}
