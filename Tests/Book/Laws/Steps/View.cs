using Throttle.Core.Buckets.Ops;
using Throttle.Core.Local;

namespace Throttle.Testing.Book.Laws.Steps;

/// <summary>Looks at a key. A peek may name another plan than the key's requests do.</summary>
internal sealed record View(Subscriber Subscriber, ViewKind Kind) : HistoryStep
{
    protected override string Text => $"look at {(Kind == ViewKind.PeekWithPlan ? Subscriber : Subscriber.Key)}: {Kind}";

    public override async Task<string?> RunAsync(HistoryRun run)
    {
        var key = Subscriber.Key;
        Task call = Kind switch
        {
            ViewKind.PeekWithPlan => run.Throttle.PeekAsync(Subscriber.Request(1)).AsTask(),
            ViewKind.PeekByKey => run.Throttle.PeekAsync(new([]) { Rule = History.RuleId, Key = key }).AsTask(),
            ViewKind.Inspect => run.Throttle.InspectAsync(History.RuleId, key).AsTask(),
            ViewKind.Standing => run.Throttle.RunAsync(History.RuleId, key, new StandingOp()).AsTask(),
            ViewKind.Holders => run.Throttle.RunAsync(History.RuleId, key, new HoldersOp()).AsTask(),
            _ => run.Host.Buckets.ListAsync(History.RuleId, null, IBucketList.MaxPage).AsTask(),
        };
        await call;
        return null;
    }
}
