using Microsoft.AspNetCore.Authorization;

namespace Throttle.Server.Http;

/// <summary>Names one of the <see cref="TokenPolicies"/>. The type tells it apart from an application's policy with that name.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class TokenScopeAttribute(string policy) : AuthorizeAttribute(policy);
