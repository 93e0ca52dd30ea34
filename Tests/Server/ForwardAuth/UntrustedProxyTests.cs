using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Time;
using Throttle.Server.ForwardAuth;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.ForwardAuth;

public sealed class UntrustedProxyTests
{
    [Theory]
    [InlineData("::ffff:192.0.2.9", "X-Forwarded-Uri", 2)]
    [InlineData("192.0.2.9", "Forwarded", 2)]
    [InlineData("192.0.2.9", "Accept", 0)]
    [InlineData("10.0.0.9", "X-Forwarded-Uri", 0)]
    public void Proxy_NotTrusted_IsNamedOnceAMinute(string address, string header, int warnings)
    {
        var (clock, lines) = (new VirtualTimeProvider(TestNode.Start), new Lines());
        var log = new UntrustedProxyLog(TrustedProxies.Parse(["10.0.0.0/8"]), new() { Clock = clock }, lines);
        var context = new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Parse(address) }, Request = { Headers = { [header] = "x" } } };

        for (var second = 0; second < 120; second++)
        {
            log.Check(context);
            clock.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(warnings, lines.Count);
        Assert.All(lines, line => Assert.Matches("^Warning 192.0.2.9 .*--trusted-proxies", line));
    }

    private sealed class Lines : List<string>, ILogger<UntrustedProxyLog>
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Add($"{logLevel} {formatter(state, exception)}");
    }
}
