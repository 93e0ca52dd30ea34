using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Tests.AspNetCore.Requests;

/// <summary>A rule that counts only failed logins, and locks a client out after three.</summary>
public sealed class CountedStatusTests
{
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _entered;
    private int _completed;

    [Theory]
    [InlineData("/named", false)]
    [InlineData("/named", true)]
    [InlineData("/matched", false)]
    [InlineData("/matched", true)]
    public async Task Logins_OnlyFailures_LeadToALockout(string path, bool isElsewhere)
    {
        await using var app = await StartAsync(isElsewhere);
        foreach (var status in new[] { 200, 401, 500, 403, 200, 200, 302, 401 })
        {
            using var answer = await app.SendAsync($"{path}/{status}");
            Assert.Equal((status, status is 401 or 403), ((int)answer.StatusCode, TestApp.Header(answer, "RateLimit")?.Contains("logins", StringComparison.Ordinal) == true));
        }

        app.Clock.Advance(TimeSpan.FromMinutes(5));
        using var refused = await app.SendAsync($"{path}/200");

        Assert.Equal((HttpStatusCode.TooManyRequests, "600"), (refused.StatusCode, TestApp.Header(refused, "Retry-After")));
        Assert.Equal(path == "/named" ? 100 : 92, await LeftAsync(app, "all"));
    }

    [Theory]
    [InlineData(401, HttpStatusCode.TooManyRequests)]
    [InlineData(200, HttpStatusCode.OK)]
    public async Task Logins_InParallel_NeverExceedTheLimitAndLockOutOnlyIfTheyFail(int status, HttpStatusCode afterwards)
    {
        await using var app = await StartAsync();
        var all = Enumerable.Range(0, 30).Select(_ => app.GetAsync($"/slow/{status}")).ToList();
        await Eventually.IsTrueAsync(() => Volatile.Read(ref _entered) + all.Count(one => one.IsCompleted) == 30, "each login runs or is refused");

        app.Clock.Advance(TimeSpan.FromMinutes(2));
        _release.SetResult();

        Assert.Equal(3, (await Task.WhenAll(all)).Count(answer => (int)answer == status));
        Assert.Equal(afterwards, await app.GetAsync("/named/200"));
    }

    [Theory]
    [InlineData("/named/401?final=302", 2)]
    [InlineData("/throw?final=401", 2)]
    [InlineData("/throw?final=500", 3)]
    public async Task Status_OfOuterMiddleware_CountsToo(string path, long left)
    {
        await using var app = await StartAsync();

        await app.GetAsync(path);

        Assert.Equal(left, await LeftAsync(app, "logins"));
    }

    [Fact]
    public async Task Login_ThatIsAborted_Counts()
    {
        await using var app = await StartAsync();

        await Assert.ThrowsAnyAsync<Exception>(() => app.GetAsync("/abort"));
        await Eventually.IsTrueAsync(() => Volatile.Read(ref _completed) == 1, "the request has ended");

        Assert.Equal(2, await LeftAsync(app, "logins"));
    }

    [Theory]
    [InlineData(99)]
    [InlineData(600)]
    [InlineData(null)]
    public Task Statuses_OutOfRangeOrNone_StopTheStart(int? status) =>
        Assert.ThrowsAsync<OptionsValidationException>(() => StartAsync(statuses: status is { } one ? [one] : []));

    [Theory]
    [InlineData(200, false, 9)]
    [InlineData(500, false, 10)]
    [InlineData(200, true, 9)]
    [InlineData(500, true, 9)]
    public async Task Overflow_ThatHasPaid_IsChargedAndShownIfAnyOfItsRulesCounts(int status, bool isShared, long left)
    {
        var month = LimitBy.FixedWindow("month", 1, "30d") with { Overflow = "bonus" };
        var bonus = LimitBy.Credits("bonus", 10, 0) with { Overflow = "wallet" };
        var day = LimitBy.FixedWindow("day", 1, "1d") with { Overflow = "wallet", OnlyByName = !isShared };
        await using var app = await TestApp.StartAsync(
            [month, day, bonus, LimitBy.Credits("wallet", 10, 10)],
            services => services.AddThrottleMiddleware(options => options.CountedStatuses["month"] = [200]),
            app =>
            {
                app.UseThrottle();
                app.MapGet("/{code}", (int code) => Results.StatusCode(code));
            });
        using var first = await app.SendAsync("/200");

        using var second = await app.SendAsync($"/{status}");

        Assert.DoesNotContain("wallet", TestApp.Header(first, "RateLimit"), StringComparison.Ordinal);
        Assert.Equal((status, 0, left), ((int)second.StatusCode, await LeftAsync(app, "month"), await LeftAsync(app, "wallet")));
        Assert.Equal(left == 9 ? "\"wallet\";r=9" : null, TestApp.Header(second, "RateLimit"));
        Assert.Equal(left == 9 ? "\"wallet\";q=10" : null, TestApp.Header(second, "RateLimit-Policy"));
        Assert.Null(TestApp.Header(second, "Retry-After"));
    }

    [Fact]
    public async Task Overflow_OnAnotherMachine_ComesBackByItsHold()
    {
        List<Decision> returned = [];
        await using var app = await TestApp.StartAsync(
            [LimitBy.Credits("bonus", 10, 0) with { Overflow = "wallet" }, LimitBy.Credits("wallet", 10, 10)],
            services => services.AddThrottleMiddleware(options => options.CountedStatuses["bonus"] = [200]),
            app =>
            {
                app.UseThrottle();
                app.MapGet("/", () => Results.NotFound()).RequireThrottle("bonus");
            },
            inner => new ReturnRecorder(new WrappedThrottle(inner), returned));

        await app.GetAsync("/");

        Assert.NotNull(Assert.Single(returned).Hold);
        Assert.Equal(10, await LeftAsync(app, "wallet"));
    }

    private static async Task<long> LeftAsync(TestApp app, string rule) => (await app.Throttle.InspectAsync(rule, ""))!.Value.Limiter.Remaining;

    private Task<TestApp> StartAsync(bool isElsewhere = false, int[]? statuses = null) => TestApp.StartAsync(
        [LimitBy.SlidingLog("logins", 3, "1m").WithLockout(TimeSpan.FromMinutes(15)), LimitBy.FixedWindow("all", 100, "1d")],
        services => services.AddThrottleMiddleware(options => options.CountedStatuses["logins"] = statuses ?? [401, 403]),
        app =>
        {
            app.Use(async (context, next) =>
            {
                context.Response.OnCompleted(() => Task.FromResult(Interlocked.Increment(ref _completed)));
                await next(context).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (int.TryParse(context.Request.Query["final"].ToString(), provider: null, out var status))
                {
                    context.Response.StatusCode = status;
                }
            });
            app.UseThrottle();
            app.MapGet("/named/{status}", (int status) => Results.StatusCode(status)).RequireThrottle("logins");
            app.MapGet("/matched/{status}", (int status) => Results.Text("a body", statusCode: status));
            app.MapGet("/throw", string () => throw new UnauthorizedAccessException());
            app.MapGet("/abort", (HttpContext context) => context.Abort());
            app.MapGet("/slow/{status}", async (int status) =>
            {
                Interlocked.Increment(ref _entered);
                await _release.Task;
                return Results.StatusCode(status);
            });
        },
        isElsewhere ? inner => new WrappedThrottle(inner) : null);

    private sealed class ReturnRecorder(IThrottle inner, List<Decision> returned) : DelegatingThrottle
    {
        protected override IThrottle Inner => inner;

        public override ValueTask<bool> ReturnAsync(Decision decision, CancellationToken cancellationToken = default)
        {
            returned.Add(decision);
            return base.ReturnAsync(decision, cancellationToken);
        }
    }
}
