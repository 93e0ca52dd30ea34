using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>One attempt of an opening: asks every other host for its consent, and then takes its buckets.</summary>
internal sealed class OpeningRound(SiloAgents agents, SiloAddress self, object claim, MembershipVersion members, TimeSpan patience)
{
    /// <summary>Returns the shards that no other host has any more.</summary>
    public async Task<Shard[]> CollectAsync(Shard[] shards, SiloAddress[] others)
    {
        var answers = await Task.WhenAll(others.Select(host => AskConsentAsync(host, shards))).ConfigureAwait(false);
        var agreed = Enumerable.Range(0, shards.Length).Where(i => Array.TrueForAll(answers, holds => holds[i] is not null)).ToList();
        var failed = await Task.WhenAll(others.Zip(answers, TakeHeldAsync)).ConfigureAwait(false);
        return [.. agreed.Select(i => shards[i]).Except(failed.SelectMany(ofHost => ofHost))];

        Task<List<Shard>> TakeHeldAsync(SiloAddress host, bool?[] holds) =>
            TakeAsync(host, agreed.Where(i => holds[i] == true).Select(i => shards[i]));
    }

    /// <returns>The shards whose last page has not come.</returns>
    private async Task<List<Shard>> TakeAsync(SiloAddress host, IEnumerable<Shard> shards)
    {
        var failed = new List<Shard>();
        var pending = shards.Select(shard => new Progress(shard, ShardPage.None)).ToList();
        while (pending.Count > 0)
        {
            var asked = pending.ToArray();
            var pages = await AskPagesAsync(host, asked).ConfigureAwait(false);
            pending.Clear();
            foreach (var (progress, page) in asked.Zip(pages))
            {
                if (page is null || !progress.Shard.TryReceive(claim, page))
                {
                    failed.Add(progress.Shard);
                }
                else if (page.Id != 0)
                {
                    pending.Add(progress with { Received = page.Id });
                }
            }
        }

        return failed;
    }

    private async Task<bool?[]> AskConsentAsync(SiloAddress host, Shard[] shards)
    {
        var numbers = Array.ConvertAll(shards, shard => shard.Number);
        var answers = await AskAsync(host, agent => agent.ConsentEachAsync(numbers, self, members)).ConfigureAwait(false);
        return answers ?? new bool?[shards.Length];
    }

    private async Task<ShardPage?[]> AskPagesAsync(SiloAddress host, Progress[] shards)
    {
        var numbers = Array.ConvertAll(shards, progress => progress.Shard.Number);
        var received = Array.ConvertAll(shards, progress => progress.Received);
        var pages = await AskAsync(host, agent => agent.TakePagesAsync(numbers, self, received)).ConfigureAwait(false);
        return pages ?? new ShardPage?[shards.Length];
    }

    private Task<TResult?> AskAsync<TResult>(SiloAddress host, Func<ISiloAgent, Task<TResult>> ask) =>
        agents.AskAsync<TResult>(host, ask!, patience, CancellationToken.None);

    private readonly record struct Progress(Shard Shard, long Received);
}
