namespace Throttle.Server.Http;

/// <summary>Marks a handler that does not always need the scope ask. A valid token with any scope reaches it, and the handler checks the scope.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ChecksScopeAttribute : Attribute;
