using Throttle.Core;

namespace Throttle.Testing.Book;

/// <summary>The subject of a call.</summary>
/// <param name="Key">The key under every rule.</param>
/// <param name="Plan">The plan that the call names; null for none.</param>
/// <param name="Rule">The only rule to ask, by the id of its buckets; null for all.</param>
internal sealed record Customer(string Key, string? Plan, string? Rule)
{
    public ThrottleRequest Request(AccountBook book, long cost, RequestId? id = null) =>
        new(Plan is null ? [("user", Key), ("team", Key)] : [("user", Key), ("team", Key), ("plan", Plan)], cost) { Rule = book.Find(Rule)?.Id, Id = id };

    public override string ToString() => $"{Rule ?? "*"}/{Key}{(Plan is null ? "" : $" as {Plan}")}";
}
