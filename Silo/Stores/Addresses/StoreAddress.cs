namespace Throttle.Silo.Stores;

/// <summary>The parsed connection string of Redis or PostgreSQL. Its text names the store and its servers, and contains no secret.</summary>
internal abstract class StoreAddress(string text)
{
    public sealed override string ToString() => text;
}
