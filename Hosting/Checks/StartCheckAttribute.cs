using System.Diagnostics.CodeAnalysis;

namespace Throttle.Hosting.Checks;

/// <summary>Names the <see cref="IStartCheck"/> of a package. It runs even if the application calls nothing there.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class StartCheckAttribute(
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] Type check) : Attribute
{
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)]
    public Type Check { get; } = check;
}
