using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Queues;

/// <summary>A work queue cannot be used.</summary>
public sealed class WorkQueueException : Exception
{
    private const string Registration = "services.AddScoped<IWorkProcessor, YourProcessor>(), on every silo that hosts Throttle";

    /// <summary>Creates an exception with a reason and a message.</summary>
    public WorkQueueException(WorkQueueFault fault, string message)
        : base(message) => (Fault, Error) = (fault, fault == WorkQueueFault.Unavailable ? Failure.Parse(message) : null);

    private WorkQueueException(Failure error)
        : base(error.ToString()) => (Fault, Error) = (WorkQueueFault.Unavailable, error);

    /// <summary>The reason why the queue cannot be used.</summary>
    public WorkQueueFault Fault { get; }

    /// <summary>The failure of storage or of the cluster; null unless the fault is <see cref="WorkQueueFault.Unavailable"/>.</summary>
    public Failure? Error { get; }

    /// <summary>Returns the rule of a work queue, after checking that the queue can be used.</summary>
    /// <param name="set">The current rules.</param>
    /// <param name="ruleId">The id of the rule.</param>
    /// <exception cref="WorkQueueException">There is no such rule, it has another algorithm, or it is off.</exception>
    public static Rule CheckRule(RuleSet set, string ruleId)
    {
        ArgumentNullException.ThrowIfNull(set);
        ArgumentNullException.ThrowIfNull(ruleId);
        return set.IndexOf(ruleId) is >= 0 and var index ? CheckRule(set.Rules[index]) : throw NoRule(ruleId);
    }

    /// <summary>Creates the exception for a rule that does not exist.</summary>
    public static WorkQueueException NoRule(string ruleId) =>
        new(WorkQueueFault.NoRule, $"There is no rule '{ShownText.Of(ruleId)}'.");

    /// <summary>Creates the exception for a queue that cannot be reached.</summary>
    public static WorkQueueException Unavailable(Failure failure)
    {
        ArgumentNullException.ThrowIfNull(failure);
        return new(failure);
    }

    /// <summary>Creates the exception for a rule without a processor.</summary>
    public static WorkQueueException NoProcessor(string ruleId) => new(
        WorkQueueFault.NoProcessor,
        $"Rule '{ruleId}' has nobody to deliver work to. On a Throttle server, give it deliver: {{ url: … }}. "
        + $"In your own host, register an IWorkProcessor that accepts it: {Registration}.");

    /// <summary>Creates the exception for a rule without a processor, whether it has a URL or not.</summary>
    internal static WorkQueueException NoProcessor(Rule rule) => rule.Deliver?.Url is null ? NoProcessor(rule.Id) : new(
        WorkQueueFault.NoProcessor,
        $"Rule '{rule.Id}' has a deliver URL, but nothing posts to it. Call AddThrottleWebhooks() of the package Throttle.Admin. "
        + $"Or register an IWorkProcessor that posts to delivery.Rule.Deliver.Url: {Registration}.");

    private static Rule CheckRule(Rule rule) =>
        rule.Limit is not QueueSpec
            ? throw new WorkQueueException(
                WorkQueueFault.NoQueue, $"Rule '{rule.Id}' is a {rule.Limit.Algorithm}; only rules of the algorithm queue take work.")
            : rule.Mode == RuleMode.Off
                ? throw new WorkQueueException(WorkQueueFault.IsOff, $"Rule '{rule.Id}' is off; its work is kept, and nothing is taken or delivered.")
                : rule;
}
