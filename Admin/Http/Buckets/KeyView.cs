using Throttle.Core;
using Throttle.Core.Buckets.Ops;

namespace Throttle.Server.Http;

/// <summary>A key as a request under the assumed plan would find it.</summary>
/// <param name="Bucket">The level.</param>
/// <param name="One">The answer to a request for one permit.</param>
/// <param name="Standing">The further facts; null if the bucket could not be asked.</param>
/// <param name="Plan">The assumed plan; null if none matters.</param>
internal sealed record KeyView(RuleDecision Bucket, Decision One, Standing? Standing, AssumedPlan? Plan);
