using System.Globalization;
using Throttle.Server.Quotas;

namespace Throttle.Tests.Server.Quotas;

public sealed class QuotaSharesTests
{
    [Theory]
    [InlineData("5 5 5", 30, "5 5 5")]
    [InlineData("5 5 5", 10, "3 4 3")]
    [InlineData("100 2 100", 51, "24 2 25")]
    [InlineData("0 7", 3, "0 3")]
    [InlineData("1 1 1", 0, "0 0 0")]
    public void Divide_GivesEverybodyTheirShare(string wants, long total, string shares) => Assert.Equal(
        shares,
        string.Join(' ', QuotaShares.Divide([.. wants.Split(' ').Select(want => long.Parse(want, CultureInfo.InvariantCulture))], total, first: 1)));
}
