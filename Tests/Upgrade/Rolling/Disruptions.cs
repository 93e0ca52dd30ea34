namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>The events so far after which a count may differ, within the bounds of docs/failures.md.</summary>
/// <param name="Stops">The silos that were replaced under load.</param>
/// <param name="Crashes">The times that buckets had to continue from what they had written ahead.</param>
internal readonly record struct Disruptions(int Stops, int Crashes);
