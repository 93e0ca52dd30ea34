using Throttle.Grains.MemberTables;
using Throttle.Grains.Stores;

namespace Throttle.Persistence.Redis;

/// <summary>The membership tables of an application's silo. It closes its link.</summary>
internal sealed class RedisMemberStore(LazyRedisLink link) : IMemberStore, IAsyncDisposable, IDisposable
{
    public StoreAddress Address => link.Address;

    public IMemberRows Members { get; } = new RedisMembers(link.GetAsync, link.ServiceId);

    public ValueTask DisposeAsync() => link.DisposeAsync();

    public void Dispose() => link.Dispose();
}
