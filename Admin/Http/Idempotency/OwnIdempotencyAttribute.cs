namespace Throttle.Server.Http;

/// <summary>
/// Marks a handler that needs no <see cref="AnswerReplay"/> around it: it uses the <see cref="IdempotencyKey"/> itself, or its request names a
/// hold or a grant that counts only once, or it changes nothing. On a body, it marks every HTTP handler that takes this body.
/// </summary>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Class)]
internal sealed class OwnIdempotencyAttribute : Attribute;
