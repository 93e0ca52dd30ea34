namespace Throttle.Tests.Harness.Faults;

/// <summary>One request of the load, and its answer. The instants are timestamps of this process.</summary>
/// <param name="Key">The key.</param>
/// <param name="DueAt">The instant at which the request was due.</param>
/// <param name="SentAt">The instant at which it was sent.</param>
/// <param name="AnsweredAt">The instant at which the answer arrived.</param>
/// <param name="Outcome">The answer.</param>
internal readonly record struct Ask(LoadKey Key, long DueAt, long SentAt, long AnsweredAt, Outcome Outcome);
