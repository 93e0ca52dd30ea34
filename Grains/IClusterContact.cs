namespace Throttle.Grains;

/// <summary>Tells whether a silo is still in contact with its cluster.</summary>
public interface IClusterContact
{
    /// <summary>
    /// The time for which the silo has reached neither the list of members nor another silo, or has been missing from the list; null while it is in
    /// contact. Without contact, the silo grants no permits, because the others may have declared it dead and may answer for its buckets.
    /// </summary>
    TimeSpan? LostFor { get; }
}
