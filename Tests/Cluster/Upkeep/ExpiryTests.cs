using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Queues;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Silo.Backups;
using Throttle.Tests.Cluster.Releases;

namespace Throttle.Tests.Cluster.Upkeep;

[Trait("Category", "Exhaustive")]
public sealed class ExpiryTests
{
    private static readonly TimeSpan Tick = TimeSpan.FromTicks(1);
    private static readonly TimeSpan EndOfDay = TimeSpan.FromHours(12, 1);

    [Fact]
    public async Task Sweep_DeletesEachRecordOnlyWhenItHoldsNothing()
    {
        await using var server = new DataServer();
        await server.StartAsync();

        // A live owner would delete the purged record itself.
        await server.SendAsync("POST /v1/buckets/prepaid/purged/credit {'permits':7}");
        await server.StartAsync();
        await server.SendAllAsync(
        [
            "POST /v1/acquire {'attributes':{'daily':'plain'}}",
            "POST /v1/holds {'attributes':{'daily':'held'}}",
            .. Enumerable.Repeat("POST /v1/holds {'attributes':{'daily':'paged'}}", IdPages.PageSize),
            "POST /v1/acquire {'attributes':{'user':'removed','path':'a'}}",
            "DELETE /v1/rules/pairs",
            "POST /v1/rules/prepaid/purge",
            "POST /v1/buckets/prepaid/paid/credit {'permits':7}",
            "POST /v1/acquire {'attributes':{'plans':'quota'}}",
            "POST /v1/acquire {'attributes':{'plans':'quota','plan':'trial'}}",
            "POST /v1/buckets/plans/balance/credit {'permits':7}",
            "POST /v1/acquire {'attributes':{'plans':'balance','plan':'trial'}}",
            "POST /v1/queues/mail/a?id=1 {}",
        ]);
        await server.StartAsync();
        var left = await server.StoredAsync();

        await ExpectAsync(TimeSpan.FromMinutes(1) - Tick);
        await ExpectAsync(TimeSpan.FromMinutes(1), "bucket prepaid/purged");
        await ExpectAsync(EndOfDay - Tick);
        await ExpectAsync(EndOfDay, "bucket daily/plain");
        await ExpectAsync(TimeSpan.FromHours(24));
        await ExpectAsync(TimeSpan.FromDays(30), "bucket daily/held", "bucket daily/paged", "ids daily/paged");
        await ExpectAsync(TimeSpan.FromDays(31), "bucket pairs/removed|a", "bucket plans/quota");
        await ExpectAsync(TimeSpan.FromDays(10_000));
        Assert.Equal(["bucket plans/balance", "bucket prepaid/paid", "work mail/a"], left.Except(["bucket mail/a"]));

        async Task ExpectAsync(TimeSpan later, params string[] gone)
        {
            // The queue is active, and writes its bucket when it likes.
            (var before, left) = (left, await server.SweepAsync(later));
            Assert.Equal(gone, before.Except([.. left, "bucket mail/a"]));
        }
    }

    [Fact]
    public async Task Sweep_BesideALiveOwner_LosesNothingAndFailsNoCall()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        var (work, orphan) = (new RecordName(RecordNames.Work, RecordNames.QueueGrain, "mail/a"), DataServer.Bucket("daily/a") with { State = "ids-1" });
        await server.Records.PutAsync(work, OfflineStore.Codec.Write(work, new WorkRecord { Ended = [new("done", 0, 0, server.Now)] }));
        await server.Records.PutAsync(orphan, OfflineStore.Codec.Write(orphan, new IdPageRecord { WrittenAt = server.Now }));
        await server.SendAllAsync(Enumerable.Range(0, 40).Select(Ask).Append("GET /v1/queues/mail/a"));
        var remembered = TimeSpan.FromTicks(WorkLimits.RememberedTicks) + TimeSpan.FromMinutes(1);

        Assert.Contains("work mail/a", await server.SweepAsync(remembered - Tick, [(await server.Records.ReadAsync(work))!]));
        Assert.DoesNotContain("work mail/a", await server.SweepAsync(remembered, [(await server.Records.ReadAsync(work))!]));
        Assert.Equal(["bucket daily/a", "ids daily/a", "ids daily/a"], await server.SweepAsync(TimeSpan.FromHours(1) - Tick));
        Assert.Equal(["bucket daily/a", "ids daily/a"], await server.SweepAsync(TimeSpan.FromHours(1)));
        Assert.Null(await server.Records.ReadAsync(orphan));
        var judged = await server.ScanAsync();
        await server.SendAsync(Ask(40));
        Assert.Equal(["bucket daily/a", "ids daily/a"], await server.SweepAsync(TimeSpan.FromDays(9), judged));
        Assert.Empty(await server.SweepAsync(TimeSpan.FromDays(9)));

        await server.SendAllAsync(Ask(41), "POST /v1/queues/mail/a?id=1 {}");
        await server.StartAsync();
        await server.SendAsync(Ask(0));
        Assert.Equal(1000 - 42, await server.RemainingAsync("daily/a"));
        Assert.Contains("work mail/a", await server.StoredAsync());

        static string Ask(int id) => $"POST /v1/acquire {{'attributes':{{'daily':'a'}},'id':'{id}'}}";
    }

    [Fact]
    public async Task Server_OnOldDataOfTheFirstRelease_ExpiresItByItself()
    {
        await using var server = new DataServer();
        File.Copy(Fixtures.PathOf("0.1.0", "DataFolder/throttle.db"), server.Folder.PathOf("throttle.db"));

        await server.StartAfterOthersAsync(TimeSpan.FromDays(900));

        await Eventually.IsTrueAsync(async () => (await server.StoredAsync()).Except(["bucket mail/a"]).Count() <= 3, "a sweep has run");
        Assert.Equal(["bucket credits/a", "bucket credits/holds", "work mail/a"], (await server.StoredAsync()).Except(["bucket mail/a"]));
    }

    [Fact]
    public async Task Pages_ThatNoRecordNamedForLong_AreGivenUpBeforeTheSweepMayDeleteThem()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        var bucket = Bucket.Create(LimitBy.Credits("any", 100, 0).Limit, server.Now);
        Assert.All(Enumerable.Range(0, IdPages.PageSize), id => Assert.Equal(id + 1, bucket.Run(new CreditOp(1, $"{id}"), server.Now).Balance));
        var pages = new IdPages(server.Server.Services.GetRequiredService<SiloContext>(), DataServer.Bucket("prepaid/a").GrainId);

        var first = await WriteAfterAsync("1s");

        Assert.Equal(first, await WriteAfterAsync("30m"));
        Assert.Equal(first + 1, await WriteAfterAsync("1s"));

        async Task<long> WriteAfterAsync(string time)
        {
            await server.SendAsync($"POST /v1/clock {{'advance':'{time}'}}");
            await pages.WriteAsync(bucket.Ids);
            return PageNumbers.FromRuns(pages.Live).Single();
        }
    }
}
