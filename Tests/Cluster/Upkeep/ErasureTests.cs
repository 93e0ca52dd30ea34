using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Inline;
using Throttle.Core.Rules;
using Throttle.Silo.Data;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Upkeep;

public sealed class ErasureTests
{
    private const string Override = "PUT /v1/overrides/daily/Quentin {'limit':{'limit':1,'calendar':'day'}}";

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Erase_LeavesNoTraceInAnswersOrFiles_AndKeepsOthers()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.SendAsync(Override, id: "edit-1");
        await server.SendAllAsync(
        [
            .. Enumerable.Repeat("POST /v1/buckets/prepaid/Quentin/credit {'permits':1,'reason':'Quentin paid'}", 105),
            "POST /v1/buckets/prepaid/other/credit {'permits':7}",
            "POST /v1/acquire {'attributes':{'user':'Quentin','path':'/a','plans':'Quentin'}}",
            "DELETE /v1/rules/plans",
            "POST /v1/queues/mail/Quentin?id=1 {'text':'Dear Quentin'}",
        ]);
        await server.StartAsync();
        await server.SendAsync("POST /v1/acquire {'attributes':{'daily':'Quentin'}}");
        await server.SendAsync("POST /v1/acquire {'attributes':{'daily':'Quentin'}}", 429);
        await server.Server.Services.GetRequiredService<IInlineLimits>().AskAsync(new("redis", "Quentin", LimitBy.TokenBucket("any", 5, "1/d").Limit));

        var found = await server.SendAsync("POST /v1/erase {'value':'Quentin','dryRun':true}");
        Assert.Equal(105, await server.RemainingAsync("prepaid/Quentin"));
        Assert.Contains("Quentin", await server.ReadAsync("/v1/top"), StringComparison.Ordinal);
        await server.SendAsync("POST /v1/erase {'value':'Quentin'}");

        Assert.Equal(["daily", "inline/redis", "mail", "pairs", "plans", "prepaid"], found.GetProperty("buckets").EnumerateArray().Select(one => $"{one.GetProperty("rule")}"));
        Assert.Equal(["bucket prepaid/other"], await server.StoredAsync());
        Assert.All(await Task.WhenAll(server.ReadAsync("/v1/top"), server.ReadAsync("/v1/audit?limit=1000"), server.ReadAsync("/v1/overrides")), AssertClean);
        Assert.All(Directory.GetFiles(server.Folder.Root, "throttle.db*"), file => AssertClean(ReadShared(file)));
        Assert.Contains("\"other\"", await server.ReadAsync("/v1/audit"), StringComparison.Ordinal);
        await server.StartAsync();
        await server.SendAsync(Override, 422, "edit-1");
        Assert.Equal((0, 1000, 7), (await server.RemainingAsync("prepaid/Quentin"), await server.RemainingAsync("daily/Quentin"), await server.RemainingAsync("prepaid/other")));

        static void AssertClean(string text) => Assert.DoesNotContain("quentin", text, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task Erase_OnSilosWhoseStoreHasNoScan_FindsLiveKeysAndWholeStoredKeys()
    {
        Rule[] rules = [LimitBy.TokenBucket("paths", 2, "1/s", "user", "path"), LimitBy.SlidingLog("kept", 9, "1d", "account")];
        await using var cluster = await ThrottleCluster.StartAsync(new() { Rules = rules });
        await cluster.Throttle.AcquireAsync([("account", "ann")]);
        await cluster.EndBucketsAsync();
        await Task.WhenAll(Enumerable.Range(0, 20).Select(i => cluster.Throttle.AcquireAsync([("user", i < 19 ? "ann" : "bob"), ("path", $"{i}")]).AsTask()));

        var (erased, _) = await cluster.Silos[0].ServiceProvider.GetRequiredService<IErasure>().EraseAsync(new(cluster.Rules.Current, "ann", null), [], isDryRun: false, default);

        Assert.Equal(20, erased.Count);
        await Assert.AllAsync(erased, async one => Assert.Equal(TimeSpan.Zero, (await cluster.Throttle.InspectAsync(one.Owner, one.Key))!.Value.ResetAfter));
        Assert.Equal(1, (await cluster.Throttle.InspectAsync("paths", "bob|19"))!.Value.Limiter.Remaining);
    }

    [Theory]
    [InlineData("one", "42", null, true)]
    [InlineData("one", "420", null, false)]
    [InlineData("one", "auth0|42", null, false)]
    [InlineData("one", "42*", null, false)]
    [InlineData("one", "42", "team", false)]
    [InlineData("three", "7|42|x", null, true)]
    [InlineData("three", "7|42|x", "team", true)]
    [InlineData("three", "7|42|x", "user", false)]
    [InlineData("three", "7\\|42|1|x", null, false)]
    [InlineData("three", "42|*", "user", true)]
    [InlineData("three", "*|42", "path", true)]
    [InlineData("three", "*42", null, false)]
    [InlineData("removed", "7|42", "team", true)]
    [InlineData("removed", "7|42", "user", false)]
    [InlineData("removed", "*|42", null, true)]
    [InlineData("unknown", "42", null, true)]
    [InlineData("unknown", "42", "user", false)]
    [InlineData("unknown", "auth0|42", null, false)]
    [InlineData("inline/redis", "auth0|42", null, false)]
    [InlineData($"inline/{InlineChange.GubernatorSpace}", "name|42", null, true)]
    [InlineData($"inline/{InlineChange.GubernatorSpace}", "42|key", null, false)]
    [InlineData($"inline/{Throttle.Server.Envoy.EnvoyService.Space}", "domain|day|user|42", null, true)]
    [InlineData($"inline/{Throttle.Server.Envoy.EnvoyService.Space}", "42|42|42|value", null, false)]
    public void Customer_IsNamedOnlyByAWholeValue(string rule, string key, string? attribute, bool expected)
    {
        var rules = new RuleSet([LimitBy.TokenBucket("one", 1, "1/s", "user"), LimitBy.TokenBucket("three", 1, "1/s", "user", "team", "path")]);
        var former = FormerKeys.Of([LimitBy.TokenBucket("removed", 1, "1/s", "user", "team"), LimitBy.TokenBucket("one", 1, "1/s", "team", "user")]);

        Assert.Equal(expected, new CustomerKeys(rules, "42", attribute, former).IsNamedBy(rule, key));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Exhaustive")]
    public async Task Erase_UnderRemovedOrChangedRules_TakesTheKeysThatTheRulesMade(bool isStored)
    {
        await using var server = new DataServer();
        await server.StartAsync(hasRuleFile: false);
        await server.SendAllAsync(
            Put("plain", "'user'"), Put("lower", "'user|lower'"), Put("changed", "'team','user'"), Credit("plain/Ann"), Credit("plain/auth0|Ann"),
            Credit("lower/ann"), Credit("changed/acme|Ann"), "DELETE /v1/rules/plain", "DELETE /v1/rules/lower", Put("changed", "'user'"));
        await (isStored ? server.StartAsync(hasRuleFile: false) : Task.CompletedTask);

        var answer = await server.SendAsync("POST /v1/erase {'value':'Ann'}");

        Assert.Equal("""[{"rule":"lower","key":"ann"},{"rule":"plain","key":"Ann"}]""", $"{answer.GetProperty("buckets")}");
        Assert.Equal("""[{"rule":"changed","key":"acme|Ann"}]""", $"{answer.GetProperty("kept")}");
        Assert.Equal(["bucket changed/acme|Ann", "bucket plain/auth0|Ann"], await server.StoredAsync());
        var audited = (await server.SendAsync("GET /v1/audit")).GetProperty("entries").EnumerateArray().Select(entry => entry.TryGetProperty("key", out var key) ? $"{key}" : "");
        Assert.Equal(["acme|Ann", "auth0|Ann"], audited.Where(key => key.Contains("ann", StringComparison.OrdinalIgnoreCase)));

        static string Put(string id, string key) => $"PUT /v1/rules/{id} {{'key':[{key}],'limit':{{'algorithm':'credits','max':9}}}}";
        static string Credit(string bucket) => $"POST /v1/buckets/{bucket}/credit {{'permits':5}}";
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Erase_WhileAnotherProgramReadsTheDatabase_SucceedsAndSaysWhatRemains()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.SendAsync("POST /v1/buckets/prepaid/ann/credit {'permits':7}");
        using var reader = RecordFile.OpenSnapshot(server.Folder.PathOf("throttle.db"));

        var answer = await server.SendAsync("POST /v1/erase {'value':'ann'}");

        Assert.Empty(await server.StoredAsync());
        ApprovedMessages.Expect("erasure beside a reader", answer.GetProperty("warning").GetString());
    }

    private static string ReadShared(string file)
    {
        using var text = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite), Encoding.Latin1);
        return text.ReadToEnd();
    }
}
