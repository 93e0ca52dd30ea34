using Throttle.Core.Rules;

namespace Throttle.Core.Local;

/// <summary>An <see cref="IBucketList"/> that lists keys much faster than their buckets.</summary>
internal interface IKeyList
{
    /// <summary>Returns up to <see cref="IBucketList.MaxPage"/> keys of live and stored buckets, the start of the next page, and whether every source answered.</summary>
    /// <exception cref="IOException">The store fails.</exception>
    Task<(string[] Keys, string? Next, bool IsWhole)> ListKeysAsync(Rule rule, string? after, CancellationToken cancellationToken);
}
