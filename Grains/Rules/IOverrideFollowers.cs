namespace Throttle.Grains.Rules;

/// <summary>The silos, as far as they keep a copy of the overrides.</summary>
internal interface IOverrideFollowers
{
    /// <summary>Makes each silo fetch this version. A silo that does not confirm it is asked so many times at most. It never fails.</summary>
    Task EnsureAsync(long version, int attempts, CancellationToken cancellationToken);
}
