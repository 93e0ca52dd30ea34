using Throttle.Grains.Stores;

namespace Throttle.Grains.MemberTables;

/// <summary>A store with membership tables.</summary>
internal interface IMemberStore
{
    StoreAddress Address { get; }

    IMemberRows Members { get; }
}
