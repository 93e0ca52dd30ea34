using System.Diagnostics.Metrics;

namespace Throttle.Core.Usage;

/// <summary>Counts each request once, however many rules it matches. It counts only while a monitor or a listener of the metric reads it.</summary>
internal sealed class RequestCounter(UsageMeter meter)
{
    /// <summary>The allowed and the refused requests.</summary>
    public UsageCell Cell { get; } = new("");

    /// <summary>The metric that shows the counts.</summary>
    public Instrument? Metric { get; set; }

    private bool IsRead => meter.Monitor is not null || Metric is { Enabled: true };

    public void Count(bool isAllowed)
    {
        if (IsRead)
        {
            Cell.Count(isAllowed ? UsageOutcome.Allowed : UsageOutcome.Refused, permits: 0);
            meter.Monitor?.Wake();
        }
    }

    /// <summary>Adds decisions of which each answered a request of its own.</summary>
    public void Add(in UsageCounts counts)
    {
        if (IsRead)
        {
            Cell.Add(new(counts.Allowed, counts.Refused, 0, 0, 0), returned: 0);
        }
    }
}
