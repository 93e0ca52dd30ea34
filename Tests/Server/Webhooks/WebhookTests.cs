using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.Webhooks;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Webhooks;

public sealed class WebhookTests
{
    // The example of the Standard Webhooks convention.
    private const string Secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    private const string Trace = "00-4bf92f3577b34da6a3ce929d0e0e473{0}-00f067aa0ba902b7-01";

    [Fact]
    public void Sign_PublishedExample_IsThePublishedSignature() => Assert.Equal(
        "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
        WebhookSecret.Parse(Secret).Sign("msg_p5jXN8AQM9LWM0D4loKWxJek", 1614265330, "{\"test\": 2432232314}"u8));

    [Theory]
    [InlineData("")]
    [InlineData("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")]
    [InlineData("whsec_")]
    [InlineData("whsec_????")]
    [InlineData("whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAA==")]
    public void Secret_OfAnotherForm_IsRefusedWithoutShowingIt(string text)
    {
        using var folder = new TempFolder();
        File.WriteAllText(folder.PathOf("secret"), text);

        ApprovedMessages.Expect("invalid secret", Assert.Throws<FormatException>(() => WebhookSecret.Parse(text)).Message);
        ApprovedMessages.Expect(
            "secret",
            Assert.Throws<ArgumentException>(() => WebhookSecret.Read(folder.PathOf("secret"))).Message.Replace(folder.Root, "FOLDER", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(200, WorkResultKind.Done)]
    [InlineData(204, WorkResultKind.Done)]
    [InlineData(299, WorkResultKind.Done)]
    [InlineData(300, WorkResultKind.Retry)]
    [InlineData(301, WorkResultKind.Retry)]
    [InlineData(302, WorkResultKind.Retry)]
    [InlineData(308, WorkResultKind.Retry)]
    [InlineData(400, WorkResultKind.Failed)]
    [InlineData(401, WorkResultKind.Failed)]
    [InlineData(404, WorkResultKind.Failed)]
    [InlineData(407, WorkResultKind.Failed)]
    [InlineData(408, WorkResultKind.Retry)]
    [InlineData(409, WorkResultKind.Failed)]
    [InlineData(410, WorkResultKind.Failed)]
    [InlineData(421, WorkResultKind.Retry)]
    [InlineData(422, WorkResultKind.Failed)]
    [InlineData(423, WorkResultKind.Retry)]
    [InlineData(424, WorkResultKind.Failed)]
    [InlineData(425, WorkResultKind.Retry)]
    [InlineData(426, WorkResultKind.Failed)]
    [InlineData(429, WorkResultKind.Retry)]
    [InlineData(499, WorkResultKind.Failed)]
    [InlineData(500, WorkResultKind.Retry)]
    [InlineData(501, WorkResultKind.Retry)]
    [InlineData(503, WorkResultKind.Retry)]
    [InlineData(599, WorkResultKind.Retry)]
    public async Task Answer_OfEachStatus_EndsTheWorkOrIsTriedAgain(int status, WorkResultKind kind)
    {
        await using var hook = await Hook.StartAsync();
        hook.Answer = _ => status;
        using var webhooks = new WebhookProcessor(TimeProvider.System);

        var result = await webhooks.ProcessAsync(new(RuleOf(hook.Url), "42", new Work("1", "x"u8.ToArray()), 1, TestNode.Start), CancellationToken.None);

        Assert.Equal(kind, result.Kind);
    }

    [Theory]
    [InlineData(429, "", WorkResultKind.Retry, 0, true)]
    [InlineData(429, "X-RateLimit-Reset=60", WorkResultKind.Retry, 60, true)]
    [InlineData(429, "X-RateLimit-Remaining=0 X-RateLimit-Reset=19000", WorkResultKind.Retry, 19, true)]
    [InlineData(429, "X-RateLimit-Remaining=9 X-GitHub-Request-Id=1", WorkResultKind.Retry, 60, true)]
    [InlineData(429, "x-ratelimit-remaining-tokens=312 x-ratelimit-reset-tokens=59s", WorkResultKind.Retry, 59, true)]
    [InlineData(403, "", WorkResultKind.Failed, 0, false)]
    [InlineData(403, "Retry-After=60", WorkResultKind.Retry, 60, true)]
    [InlineData(403, "X-RateLimit-Remaining=0 X-RateLimit-Reset=60", WorkResultKind.Retry, 60, true)]
    [InlineData(403, "X-RateLimit-Remaining=1 X-RateLimit-Reset=60", WorkResultKind.Failed, 0, false)]
    [InlineData(404, "X-RateLimit-Remaining=0 X-RateLimit-Reset=60", WorkResultKind.Failed, 0, false)]
    [InlineData(409, "Retry-After=60", WorkResultKind.Retry, 60, false)]
    [InlineData(409, "Retry-After=soon", WorkResultKind.Failed, 0, false)]
    [InlineData(500, "X-RateLimit-Reset=60", WorkResultKind.Retry, 0, false)]
    [InlineData(500, "X-RateLimit-Remaining=1 X-RateLimit-Reset=60", WorkResultKind.Retry, 0, false)]
    [InlineData(500, "X-RateLimit-Remaining=0 X-RateLimit-Reset=60", WorkResultKind.Retry, 60, false)]
    [InlineData(503, "", WorkResultKind.Retry, 0, false)]
    [InlineData(503, "Retry-After=60", WorkResultKind.Retry, 60, true)]
    [InlineData(202, "Retry-After=60", WorkResultKind.Done, 0, false)]
    public async Task Answer_WithRateLimitFields_SetsTheWait(int status, string fields, WorkResultKind kind, int seconds, bool isLimited)
    {
        await using var hook = await Hook.StartAsync();
        hook.Answer = context =>
        {
            foreach (var field in fields.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(field => field.Split('=')))
            {
                context.Response.Headers[field[0]] = field[1];
            }

            return status;
        };
        using var webhooks = new WebhookProcessor(TimeProvider.System);

        var result = await DeliverAsync(webhooks, hook.Url);

        Assert.Equal((kind, TimeSpan.FromSeconds(seconds), isLimited), (result.Kind, result.RetryAfter, result.IsRateLimited));
    }

    [Theory]
    [InlineData(3, 60)]
    [InlineData(4, 1_800)]
    public async Task Answer_WithAResetOfUncertainUnit_IsProbedExceptByTheLastAttempt(int attempt, int seconds)
    {
        await using var hook = await Hook.StartAsync();
        hook.Answer = context =>
        {
            context.Response.Headers["X-RateLimit-Reset"] = "1800";
            return 429;
        };
        using var webhooks = new WebhookProcessor(TimeProvider.System);
        var rule = RuleOf(hook.Url);

        var result = await webhooks.ProcessAsync(new(rule, "ann", new("1", new byte[1]), attempt, DateTimeOffset.UnixEpoch), default);

        Assert.Equal(TimeSpan.FromSeconds(seconds), result.RetryAfter);
    }

    [Theory]
    [InlineData("hook.example", "93.184.215.14", true)]
    [InlineData("hook.example", "10.0.0.1", false)]
    [InlineData("hook.example", "10.1.2.3", true)]
    [InlineData("hook.example", "127.0.0.1", false)]
    [InlineData("hook.example", "169.254.169.254", false)]
    [InlineData("hook.example", "172.31.255.255", false)]
    [InlineData("hook.example", "172.32.0.0", true)]
    [InlineData("hook.example", "0.0.0.0", false)]
    [InlineData("hook.example", "255.255.255.255", false)]
    [InlineData("hook.example", "::1", false)]
    [InlineData("hook.example", "::ffff:192.168.1.1", false)]
    [InlineData("hook.example", "64:ff9b::a9fe:a9fe", false)]
    [InlineData("hook.example", "fe80::1", false)]
    [InlineData("hook.example", "fd00::1", false)]
    [InlineData("hook.example", "fec0::1", false)]
    [InlineData("hook.example", "::127.0.0.1", false)]
    [InlineData("hook.example", "::ffff:127.0.0.1", false)]
    [InlineData("hook.example", "2002:7f00:1::1", false)]
    [InlineData("hook.example", "2001::1", false)]
    [InlineData("hook.example", "100.100.100.200", false)]
    [InlineData("hook.example", "fd00:ec2::254", false)]
    [InlineData("hook.example", "2606:2800:21f:cb07:6820:80da:af6b:8b2c", true)]
    [InlineData("hooks.corp", "192.168.1.1", true)]
    [InlineData("HOOKS.corp", "192.168.1.1", true)]
    [InlineData("a.hooks.corp", "192.168.1.1", false)]
    [InlineData("a.team.corp", "192.168.1.1", true)]
    [InlineData("team.corp", "192.168.1.1", false)]
    public void Target_OnAnInternalNetwork_MustBeAllowed(string host, string address, bool isAllowed) =>
        Assert.Equal(
            isAllowed,
            new WebhookTargets(["10.1.0.0/16", "hooks.corp", "*.team.corp"], "Allow").IsAllowed(host, IPAddress.Parse(address)));

    /// <summary>All of these lead to this machine.</summary>
    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("2130706433")]
    [InlineData("0177.0.0.1")]
    [InlineData("0x7f.1")]
    [InlineData("0.0.0.0")]
    [InlineData("[::ffff:127.0.0.1]")]
    [InlineData("localhost.")]
    public async Task Delivery_ToAnInternalAddressInAnotherForm_IsRefused(string host)
    {
        await using var hook = await Hook.StartAsync();
        using var webhooks = new WebhookProcessor(TimeProvider.System, new() { Allow = [] });
        var rule = RuleOf(hook.Url.Replace("127.0.0.1", host, StringComparison.Ordinal));
        Assert.Equal(WorkResultKind.Retry, (await webhooks.ProcessAsync(new(rule, "42", new Work("1", "x"u8.ToArray()), 1, TestNode.Start), CancellationToken.None)).Kind);
    }

    [Fact]
    public async Task Delivery_IsRefusedByTheAddressOfTheName()
    {
        await using var hook = await Hook.StartAsync();
        var work = new WorkDelivery(RuleOf(hook.Url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal)), "42", new Work("1", "x"u8.ToArray()), 1, TestNode.Start);
        using var closed = new WebhookProcessor(TimeProvider.System, new() { Allow = [] });
        var refused = await closed.ProcessAsync(work, CancellationToken.None);
        Assert.Equal(WorkResultKind.Retry, refused.Kind);
        Assert.Contains("webhooks may not use", refused.Reason, StringComparison.Ordinal);
        using var open = new WebhookProcessor(TimeProvider.System, new() { Allow = ["localhost"] });
        Assert.Equal(WorkResultKind.Done, (await open.ProcessAsync(work, CancellationToken.None)).Kind);
    }

    [Theory]
    [InlineData("HTTP/1.0 200 OK", 4)]
    [InlineData("HTTP/1.0 200 OK\r\nConnection: Keep-Alive", 2)]
    [InlineData("HTTP/1.1 200 OK", 2)]
    public async Task Connection_IsReusedOnlyIfTheReceiverKeepsItAlive(string answer, int connections)
    {
        using var receiver = new RawReceiver();
        using var webhooks = new WebhookProcessor(TimeProvider.System);
        for (var i = 0; i < 4; i++)
        {
            var delivery = DeliverAsync(webhooks, receiver.Url);
            if (i < connections)
            {
                await receiver.AcceptAsync();
            }

            await receiver.AnswerAsync(answer);
            Assert.Equal(WorkResult.Done, await delivery);
        }
    }

    [Fact]
    public async Task Enter_MoreThanTheBounds_WaitsForAPlace()
    {
        using var webhooks = new WebhookProcessor(TimeProvider.System, new() { MaxDeliveries = 3, MaxDeliveriesPerTarget = 2 });
        var (slow, other) = (RuleOf("http://slow.example/a"), RuleOf("http://other.example/a"));
        var held = new List<IDisposable?> { await EnterAsync(slow), await EnterAsync(RuleOf("http://SLOW.example:80/b")) };
        var third = EnterAsync(slow);
        held.Add(await EnterAsync(other));
        var fourth = EnterAsync(other);
        Assert.Equal((false, false, 3, 2), (third.IsCompleted, fourth.IsCompleted, webhooks.Active, webhooks.Waiting));

        // The target's own place and one of all must be free.
        held[2]!.Dispose();
        held[2] = await fourth;
        Assert.Equal((false, 3, 1), (third.IsCompleted, webhooks.Active, webhooks.Waiting));
        held[0]!.Dispose();
        held[0]!.Dispose();
        held[0] = await third;
        Assert.Equal((3, 0), (webhooks.Active, webhooks.Waiting));

        using var gone = new CancellationTokenSource();
        var cancelled = webhooks.EnterAsync(slow, gone.Token).AsTask();
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        held.ForEach(place => place!.Dispose());
        Assert.Equal((0, 0), (webhooks.Active, webhooks.Waiting));

        Task<IDisposable?> EnterAsync(Rule rule) => webhooks.EnterAsync(rule, CancellationToken.None).AsTask();
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    [InlineData(10_001, 1)]
    [InlineData(1, 10_001)]
    public void Bounds_OutOfRange_AreRefused(int max, int maxPerTarget) => Assert.Matches(
        "^WebhookOptions\\.MaxDeliveries(PerTarget)? is '(0|10001)'; use a whole number from 1 to 10000\\. ",
        Assert.Throws<ArgumentException>(
            () => new WebhookProcessor(TimeProvider.System, new() { MaxDeliveries = max, MaxDeliveriesPerTarget = maxPerTarget })).Message);

    [Fact]
    public async Task HungTarget_ManyKeys_HoldsNoMoreDeliveriesThanItsShare()
    {
        const int Keys = 40;
        var release = new TaskCompletionSource();
        var arrived = 0;
        await using var hook = await Hook.StartAsync();
        hook.Answer = _ =>
        {
            Interlocked.Increment(ref arrived);
            release.Task.Wait(Patience.OfTest);
            return 200;
        };
        await using var node = await TestNode.StartAsync(RulesOf(hook.Url), o => o.Webhooks.MaxDeliveriesPerTarget = 4);
        for (var i = 0; i < Keys; i++)
        {
            using var response = await node.PostAsync($"/v1/queues/mail/{i}?id=job", "x");
            Assert.Equal(202, (int)response.StatusCode);
        }

        await Eventually.IsTrueAsync(
            async () => Volatile.Read(ref arrived) == 4
                && (await node.Client.GetStringAsync("/metrics")).Contains($"throttle_webhook_waiting{{}} {Keys - 4}\n", StringComparison.Ordinal),
            "four deliveries are under way and all others wait");
        Assert.Contains("throttle_webhook_active{} 4\n", await node.Client.GetStringAsync("/metrics"), StringComparison.Ordinal);
        release.SetResult();
        await Eventually.IsTrueAsync(() => hook.Calls.Count == Keys, "all are delivered");
        Assert.All(hook.Calls, call => Assert.Equal("1", call.Headers["Throttle-Attempt"]));
    }

    [Fact]
    public async Task Delivery_OfEachItem_HasTheTraceOfItsOwnRequestAndASignature()
    {
        await using var hook = await Hook.StartAsync();
        await using var node = await TestNode.StartAsync(RulesOf(hook.Url), o => o.Webhooks.Secret = WebhookSecret.Parse(Secret));
        for (var i = 1; i <= 3; i++)
        {
            using var response = await node.SendAsync(
                HttpMethod.Post, $"/v1/queues/mail/42?id=job.{i}", $"payload {i}", "text/plain", ("traceparent", string.Format(CultureInfo.InvariantCulture, Trace, i)));
            Assert.Equal(202, (int)response.StatusCode);
        }

        // The clock must stand still during a delivery, because the time-out of the attempt runs on it.
        for (var left = 2; left >= 0; left--)
        {
            await Eventually.IsTrueAsync(
                async () => JsonElement.Parse(await node.Client.GetStringAsync("/v1/queues/mail/42")).GetProperty("length").GetInt32() == left,
                $"{left} items are left");
            await node.AdvanceAsync("1s");
        }

        var ids = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 1; i <= 3; i++)
        {
            var call = hook.Calls[i - 1];
            Assert.Equal($"job.{i}", call.Headers["Throttle-Id"]);
            Assert.Equal($"4bf92f3577b34da6a3ce929d0e0e473{i}", call.Headers["traceparent"].Split('-')[1]);
            Assert.Equal($"payload {i}", Encoding.UTF8.GetString(call.Body));
            var timestamp = long.Parse(call.Headers["webhook-timestamp"], CultureInfo.InvariantCulture);
            Assert.InRange(timestamp, TestNode.Start.ToUnixTimeSeconds(), node.Node.VirtualClock!.GetUtcNow().ToUnixTimeSeconds());
            Assert.Equal(WebhookSecret.Parse(Secret).Sign(call.Headers["webhook-id"], timestamp, call.Body), call.Headers["webhook-signature"]);
            Assert.Matches("^msg_[0-9a-f]{32}$", call.Headers["webhook-id"]);
            Assert.Equal(call.Headers["webhook-id"], call.Headers["Idempotency-Key"]);
            Assert.True(ids.Add(call.Headers["webhook-id"]), "Each item has an id of its own.");
        }
    }

    internal static Task<WorkResult> DeliverAsync(WebhookProcessor webhooks, string url) =>
        webhooks.ProcessAsync(new(RuleOf(url), "42", new Work("1", "x"u8.ToArray()), 1, TestNode.Start), CancellationToken.None)
            .AsTask().WaitAsync(Patience.OfTest);

    private static Rule RuleOf(string url) =>
        new() { Id = "mail", Limit = new QueueSpec(3, new Rate(1, Ticks.PerSecond)), Deliver = new Delivery { Url = url } };

    internal static string RulesOf(string url) => $$"""
        version: 1
        rules:
          - { id: mail, key: [user], limit: { algorithm: queue, capacity: 3, drain: 1/s }, deliver: { url: "{{url}}", attempts: 3, backoff: 100ms } }
        """;
}
