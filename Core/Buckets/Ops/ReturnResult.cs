using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>The result of a <see cref="ReturnOp"/>.</summary>
/// <param name="IsReturned">Whether the permits could be returned.</param>
/// <param name="Present">The bucket's state afterwards, as the answer to a request for 0 permits.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ReturnResult(bool IsReturned, LimiterDecision Present);
