namespace Throttle.Core;

/// <summary>Looks through the decorators that an application has put around an engine.</summary>
internal static class Decorators
{
    /// <summary>Returns the engine behind a throttle as a <typeparamref name="T"/>; null if none is found.</summary>
    /// <remarks>
    /// A decorator that is no <see cref="DelegatingThrottle"/> hides its engine, but passes on the engine's
    /// <see cref="IThrottle.Spacing"/>. So that object implements the internal interfaces of the engine.
    /// </remarks>
    public static T? Find<T>(IThrottle? throttle)
        where T : class
    {
        try
        {
            while (throttle is not T && throttle is DelegatingThrottle decorator)
            {
                throttle = decorator.Decorated;
            }

            return throttle as T ?? throttle?.Spacing as T;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // A stub or a strict mock throws from each member that its test does not use.
            return null;
        }
    }
}
