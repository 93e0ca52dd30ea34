using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Usage;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The engine behind a way in, as its operator sees it.</summary>
internal interface ITableEngine
{
    IThrottle Throttle { get; }

    /// <summary>Puts rules in force with unused buckets.</summary>
    Task BeginAsync(Rule[] rules);

    /// <summary>Replaces the rules, and keeps the buckets.</summary>
    Task EditAsync(Rule[] rules);

    /// <summary>Keeps the new buckets of persisted rules from answering.</summary>
    Task BeginOutageAsync();

    /// <summary>Ends the outage, if there is one.</summary>
    Task EndOutageAsync();

    /// <summary>Returns the usage, with the latest counts of every node.</summary>
    Task<UsageReport> UsageAsync();
}
