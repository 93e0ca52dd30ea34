namespace Throttle.Hosting.Engines;

/// <summary>An engine that takes the place of the in-process one, with its rules and options. A host decides that only when it is built.</summary>
internal interface ISharedEngine
{
    /// <summary>The key under which the rules and the options of the in-process engine are registered for it.</summary>
    const string DeclaredKey = "throttle-declared";

    bool IsEnabled { get; }

    /// <summary>Returns the service that replaces one of the in-process engine; null if there is none.</summary>
    object? Find(Type service);
}
