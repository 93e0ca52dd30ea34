using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>The permits of a request with an id come back once, whichever way they take.</content>
public abstract partial class EngineContract
{
    private static readonly Rule Wallet = LimitBy.Credits("wallet", 100_000, 5000, "user");
    private static readonly ThrottleRequest Render = new([("user", "ann")], 500) { Id = new("job-1") { OnExpiry = OnExpiry.Return } };

    [Theory]
    [InlineData("cancel", 5000)]
    [InlineData("settle", 5000)]
    [InlineData("expire", 5000)]
    [InlineData("repeat the refund", 5000)]
    [InlineData("repeat the request", 4500)]
    public async Task Refund_UnderTheIdOfARequest_EndsIt(string then, long left)
    {
        await using var engine = await StartAsync(Wallet);
        var (throttle, refund) = (engine.Throttle, Render with { Id = new("job-1") { IsOfRefund = true } });
        var held = await throttle.AcquireAsync(Render);
        Assert.Equal(5000, (await throttle.ReturnAsync(refund, held.At)).Remaining);

        await (then switch
        {
            "cancel" => throttle.SettleAsync(held.Hold!, 0).AsTask(),
            "settle" => throttle.SettleAsync(held.Hold!, 500).AsTask(),
            "expire" => engine.AdvanceAsync(RequestId.DefaultLifetime),
            "repeat the refund" => throttle.ReturnAsync(refund, held.At).AsTask(),
            _ => throttle.AcquireAsync(Render).AsTask(),
        });

        Assert.Equal(left, await WalletAsync(throttle));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Refund_OfAPartOfARequest_SettlesItAtTheRest(bool hasReceipt)
    {
        await using var engine = await StartAsync(Wallet);
        var held = await engine.Throttle.AcquireAsync(Render);

        for (var time = 0; time < 2; time++)
        {
            await engine.Throttle.ReturnAsync(Render with { Cost = 200, Id = new("job-1") { IsOfRefund = hasReceipt } }, held.At);
        }

        Assert.Equal(300, (await engine.Throttle.SettleAsync(held.Hold!, 0)).Single().Settlement?.Charged);
        Assert.Equal(4700, await WalletAsync(engine.Throttle));
    }

    private static async Task<long> WalletAsync(IThrottle throttle) => (await throttle.InspectAsync("wallet", "ann"))!.Value.Limiter.Remaining;
}
