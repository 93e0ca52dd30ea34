namespace Throttle.Testing.Book.Laws.Steps;

/// <summary>Lets idle buckets leave memory or storage.</summary>
internal sealed record Evict(Eviction Eviction) : HistoryStep
{
    protected override string Text => $"evict: {Eviction}";

    public override async Task<string?> RunAsync(HistoryRun run)
    {
        await run.Host.EvictAsync(Eviction);
        return null;
    }
}
