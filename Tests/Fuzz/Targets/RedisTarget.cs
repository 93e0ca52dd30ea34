using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.Access;
using Throttle.Server.Audit;
using Throttle.Server.Http;
using Throttle.Server.Redis;

namespace Throttle.Tests.Fuzz.Targets;

/// <summary>Redis commands that run. Each gets exactly one reply, in the form of the protocol, and no reply is an internal error.</summary>
internal sealed class RedisTarget() : FuzzTarget("redis", "Redis commands, one a line, which run on buckets of this process")
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly Rule[] Rules =
    [
        LimitBy.TokenBucket("per-client", 20, "10/s", "user"),
        LimitBy.Concurrency("jobs", 3, "60s", "job"),
    ];

    public override IReadOnlyList<string> Words { get; } =
    [
        .. RedisCommands.All.Select(command => command.Name).Concat(RedisCommands.All.SelectMany(command => command.Subcommands)).Distinct(StringComparer.Ordinal),
        "\r\n", " ", "\"\"", "ATTR", "COST", "WAIT", "AT", "LEASE", "TOKENS", "ID", "per-client", "jobs", "user", "user 42", "HELLO 3\r\n", "MULTI\r\n", "EXEC\r\n",
    ];

    protected override bool Read(byte[] input)
    {
        using var throttle = new LocalThrottle(new LocalRules(Rules), new() { TimeProvider = new VirtualTimeProvider(Start) });
        var admin = new AdminBuckets(throttle, throttle.Rules, new AuditTrail(TimeProvider.System, NullLogger<AuditTrail>.Instance, entries: null), TimeProvider.System);
        var log = new FailureNote<RedisState>();
        var front = new RedisState(
            throttle, new(throttle), admin, throttle.Rules, throttle.InlineLimits,
            new ThrottleApiOptions(), new Callers(() => null, null, TimeProvider.System), new RedisOptions(), log);
        using var replies = new MemoryStream();
        var pipe = PipeWriter.Create(replies, new StreamPipeWriterOptions(leaveOpen: true));
        var commands = Run(front, input, pipe);
        pipe.Complete();
        if (log.Failure is { } failure)
        {
            throw new BrokenPromiseException($"A command had an internal error: {failure}");
        }

        var written = replies.ToArray();
        var count = RespReplies.Count(written);
        var hasError = written is [(byte)'-', ..] || written.AsSpan().IndexOf("\n-"u8) >= 0;
        return count == commands ? commands > 0 && !hasError : throw new BrokenPromiseException(string.Create(CultureInfo.InvariantCulture, $"{commands} commands got {count} replies."));
    }

    /// <returns>The number of commands that must have a reply.</returns>
    private static int Run(RedisState front, ReadOnlySpan<byte> input, PipeWriter replies)
    {
        var parser = new RespParser();
        var session = new RedisSession(front, parser, new RespWriter(replies), 1, new IPEndPoint(IPAddress.Loopback, 1), null, () => default, CancellationToken.None);
        var commands = 0;
        while (!input.IsEmpty && !session.IsClosing)
        {
            var result = parser.Read(input, out var taken);
            input = input[taken..];
            if (result != RespResult.Command)
            {
                break;
            }

            var doing = session.DoAsync();
            if (!doing.IsCompleted)
            {
                // It waits for permits, and the clock stands still.
                return commands;
            }

            doing.GetAwaiter().GetResult();
            commands++;
        }

        session.DrainAsync().GetAwaiter().GetResult();
        session.EndTransaction();
        return commands;
    }
}
