namespace Throttle.Tests.Harness.Outages;

/// <summary>The answers under one rule, from the fault on.</summary>
/// <param name="Rule">The rule's id.</param>
/// <param name="Innocent">The requests of new clients.</param>
/// <param name="InnocentRefused">Those that did not pass.</param>
/// <param name="GreedyLimit">The most requests of a greedy client that the rule allows.</param>
/// <param name="GreedyPassed">The most that passed for one.</param>
/// <param name="LastFailureSeconds">The time until the last request that no bucket answered.</param>
/// <param name="Slow">The requests that took over a second, from 5 s after the fault.</param>
internal sealed record RuleFigures(
    string Rule, int Innocent, int InnocentRefused, int GreedyLimit, int GreedyPassed, double LastFailureSeconds, int Slow);
