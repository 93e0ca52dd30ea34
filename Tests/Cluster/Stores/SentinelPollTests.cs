using System.Net;
using Throttle.Core.Time;
using Throttle.Persistence.Redis;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>The sentinels confirm that an answer came from the primary.</summary>
public sealed class SentinelPollTests
{
    private readonly VirtualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly SentinelPoll _poll;
    private int _questions;

    public SentinelPollTests() => _poll = new(Patience.OfTest, _time);

    // A report is the primary and the epoch, then ? for a promotion that is announced, or ! for one that is due.
    [Theory]
    [InlineData("", true)]
    [InlineData("a0 a0", true)]
    [InlineData("a0 a0?", true)]
    [InlineData("a0 a0!", false)]
    [InlineData("a0 b1", false)]
    [InlineData("b0", false)]
    [InlineData("b0! a1", true)]
    [InlineData("b0 a0 c0", true)]
    public async Task Server_IsConfirmedByTheNewestReports(string reports, bool expected)
    {
        foreach (var (index, report) in reports.Split(' ', StringSplitOptions.RemoveEmptyEntries).Index())
        {
            Include($"sentinel{index}", ReportOf(report));
        }

        Assert.Equal(expected, await ConfirmsAsync("a"));
    }

    [Fact]
    public async Task Confirmation_ServesFor50Milliseconds()
    {
        Include("sentinel", ReportOf("a0"));
        Assert.True(await ConfirmsAsync("a"));
        Include("sentinel", ReportOf("a0!"));

        _time.Advance(TimeSpan.FromMilliseconds(49));
        Assert.True(await ConfirmsAsync("a"));
        Assert.Equal(1, _questions);

        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.False(await ConfirmsAsync("a"));
    }

    [Fact]
    public async Task Confirmation_ThatTookLong_IsAsOldAsItsQuestion()
    {
        var slow = new TaskCompletionSource<SentinelReport>();
        Include("sentinel", slow.Task);
        var early = ConfirmsAsync("a");
        _time.Advance(TimeSpan.FromMilliseconds(50));
        slow.SetResult(await ReportOf("a0"));
        Assert.True(await early);

        Include("sentinel", ReportOf("a0!"));

        Assert.False(await ConfirmsAsync("a"));
    }

    [Fact]
    public async Task NewPrimary_IsNotRuledOutByAnEarlierPoll()
    {
        Include("sentinel", ReportOf("a0!"));
        Assert.False(await ConfirmsAsync("a"));

        Include("sentinel", ReportOf("b1"));

        Assert.True(await ConfirmsAsync("b"));
    }

    [Fact]
    public async Task SilentSentinel_IsWaitedForOnce_AndCountsAgainWhenItIsBack()
    {
        Include("sound", ReportOf("a0"));
        Include("silent", new TaskCompletionSource<SentinelReport>().Task);
        var first = ConfirmsAsync("a");
        Assert.False(first.IsCompleted);
        _time.Advance(Patience.OfTest);
        Assert.True(await first);

        Assert.True(await ConfirmsAsync("a"));
        Assert.Equal(3, _questions);

        Include("silent", ReportOf("b1"));
        _time.Advance(Patience.OfTest);
        Assert.False(await ConfirmsAsync("a"));
    }

    private static Task<SentinelReport> ReportOf(string text) =>
        Task.FromResult(new SentinelReport(new DnsEndPoint(text[..1], 1), text[1] - '0', text.Length > 2) { IsPromotionDue = text.EndsWith('!') });

    private Task<bool> ConfirmsAsync(string server) => _poll.ConfirmsAsync(new DnsEndPoint(server, 1));

    private void Include(string sentinel, Task<SentinelReport> report) => _poll.Include(new DnsEndPoint(sentinel, 1), () =>
    {
        _questions++;
        return report;
    });
}
