namespace Throttle.Server.Envoy;

/// <summary>The answer to a request.</summary>
/// <param name="IsOver">Whether the request is over its limits.</param>
/// <param name="Statuses">The result for each descriptor, in order.</param>
/// <param name="Nearest">The status for the headers; null if no descriptor has a limit.</param>
/// <param name="IsShadowed">Whether only the global shadow mode allowed the request.</param>
internal sealed record EnvoyVerdict(bool IsOver, EnvoyStatus[] Statuses, EnvoyStatus? Nearest, bool IsShadowed)
{
    /// <summary>
    /// Combines the results. The request is over its limits if at least one descriptor without a quota is over, or if there are quotas and
    /// all of them are over. A rule in shadow mode is never over, and is not one of the quotas.
    /// </summary>
    public static EnvoyVerdict Of(EnvoyPlan plan, EnvoyStatus[] statuses, bool isShadow, bool isQuota)
    {
        var (isOver, quotas, quotasOver) = (false, 0, 0);
        EnvoyStatus? nearest = null;
        for (var i = 0; i < statuses.Length; i++)
        {
            var status = statuses[i];
            if (status.Limit is not null && (nearest is not { } other || status.Remaining < other.Remaining))
            {
                nearest = status;
            }

            if (plan.IsUnlimited[i] || plan.Matches[i] is { Limit.IsShadow: true })
            {
                continue;
            }

            if (isQuota || plan.Matches[i]?.Limit.IsQuota == true)
            {
                quotas++;
                quotasOver += status.IsOver ? 1 : 0;
            }
            else if (status.IsOver)
            {
                (isOver, nearest) = (true, status);
            }
        }

        isOver |= quotas > 0 && quotas == quotasOver;
        return new EnvoyVerdict(isOver && !isShadow, statuses, nearest, isOver && isShadow);
    }
}
