namespace Throttle.Core.Limiters;

/// <summary>The weight of one member in <see cref="FairShareSpec.Weights"/>.</summary>
/// <param name="Member">The value of the attribute that names the member.</param>
/// <param name="Weight">1 to <see cref="FairShareSpec.MaxWeight"/>. Members that are not listed have the weight 1.</param>
public readonly record struct MemberWeight(string Member, long Weight);
