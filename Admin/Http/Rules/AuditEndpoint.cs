using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Throttle.Core.Audit;

namespace Throttle.Server.Http;

/// <summary><c>GET /v1/audit</c>: lists the changes by administrators.</summary>
internal sealed class AuditEndpoint(IAuditLog log)
{
    private const int DefaultPage = 100;

    /// <summary>Lists the changes by administrators, the newest first</summary>
    /// <remarks>
    /// These are edits of the rules, overrides, resets, credits, debits, changes of a factor, and permits that were given back without a lease. The last
    /// 10,000 entries are kept.
    /// </remarks>
    /// <param name="limit">The most entries on a page, 1 to 1000; 100 by default.</param>
    /// <param name="before">The field next of the previous page.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.AuditPage>> ListAsync(string? limit, string? before, CancellationToken cancellationToken)
    {
        var page = await log.ListAsync(
            QueryNames.Number("before", before, 0, long.MaxValue),
            (int)(QueryNames.Number("limit", limit, 1, IAuditLog.MaxPage) ?? DefaultPage),
            cancellationToken).ConfigureAwait(false);
        return TypedResults.Ok(new Bodies.AuditPage(page.Entries.Select(Bodies.AuditEntry.Of), page.Next));
    }
}
