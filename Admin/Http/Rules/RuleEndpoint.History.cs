using System.ComponentModel;
using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Net.Http.Headers;
using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Http;

/// <content>Lists and compares the versions of the rules, and puts an earlier one in force again.</content>
internal sealed partial class RuleEndpoint
{
    private const int DefaultPage = 100;

    private void MapHistory(IEndpointRouteBuilder routes)
    {
        routes.MapMethods("/v1/history", ApiRoutes.Reading, ListVersionsAsync).AsApi("listVersions");
        routes.MapMethods("/v1/history/{version}", ApiRoutes.Reading, ShowVersionAsync).AsApi("showVersion").Gives<Bodies.RuleSet>(200).Fails(404);
        routes.MapMethods("/v1/history/{version}/diff", ApiRoutes.Reading, CompareAsync).AsApi("compareVersions").Fails(404);
    }

    /// <summary>Lists the versions of the rules, the newest first</summary>
    /// <remarks>The last 1,000 versions are kept.</remarks>
    /// <param name="limit">The most versions on a page, 1 to 1000; 100 by default.</param>
    /// <param name="before">The field next of the previous page: only versions with smaller numbers.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.RuleVersions>> ListVersionsAsync(string? limit, string? before, CancellationToken cancellationToken)
    {
        var most = (int)(QueryNames.Number("limit", limit, 1, IRuleHistory.MaxVersions) ?? DefaultPage);
        var page = await history!.ListAsync(QueryNames.Number("before", before, 1, long.MaxValue), most, cancellationToken).ConfigureAwait(false);
        return TypedResults.Ok(new Bodies.RuleVersions(page.Select(Bodies.RuleVersion.Of), page.Count == most ? page[^1].Number : null));
    }

    /// <summary>Shows the rules of one version</summary>
    /// <remarks>The answer is YAML if the request prefers it.</remarks>
    /// <param name="context">The request.</param>
    /// <param name="version">The number of the version.</param>
    public async Task<IResult> ShowVersionAsync(HttpContext context, string version)
    {
        context.Response.Headers.Vary = HeaderNames.Accept;
        var past = await FindAsync("version", version, context.RequestAborted).ConfigureAwait(false);
        return RuleBody.WantsYaml(context.Request)
            ? TypedResults.Text(RuleFileWriter.Write(past.Rules), "application/yaml; charset=utf-8")
            : TypedResults.Ok(new Bodies.RuleSet(past.Version.Number, null, past.Rules.Select(rule => new Bodies.Rule(rule))));
    }

    /// <summary>Shows the difference between two versions</summary>
    /// <param name="version">The number of the newer version.</param>
    /// <param name="from">The number of the older version; the one before by default.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.RuleDifference>> CompareAsync(string version, string? from, CancellationToken cancellationToken)
    {
        var newer = await FindAsync("version", version, cancellationToken).ConfigureAwait(false);
        if (from is null && await history!.ListAsync(newer.Version.Number, 1, cancellationToken).ConfigureAwait(false) is [var previous])
        {
            from = previous.Number.ToString(CultureInfo.InvariantCulture);
        }

        var older = from is null ? null : await FindAsync("from", from, cancellationToken).ConfigureAwait(false);
        return TypedResults.Ok(DifferenceOf(older?.Version.Number, older?.Rules ?? [], newer.Version.Number, newer.Rules));
    }

    /// <summary>Activates an earlier version of the rules</summary>
    /// <remarks>This is an edit like any other: the rules get a new version, and If-Match protects the edits of others.</remarks>
    /// <param name="context">The request.</param>
    /// <param name="body">The version.</param>
    /// <param name="ifMatch">The ETag of the version that the edit is based on.</param>
    /// <param name="comment">The reason for the edit, for the history. By default it names the earlier version.</param>
    public async Task<Ok<Bodies.VersionAnswer>> RollBackAsync(
        HttpContext context,
        Body<Bodies.RollbackRequest> body,
        [FromHeader(Name = "If-Match"), Description(MatchMeaning)] string? ifMatch,
        string? comment)
    {
        var wanted = body.Value.Version.ToString(CultureInfo.InvariantCulture);
        var note = context.NoteOf(string.IsNullOrEmpty(comment) ? $"rollback to version {wanted}" : comment);
        var expected = ExpectedVersion(ifMatch);
        var past = await FindAsync("version", wanted, context.RequestAborted).ConfigureAwait(false);
        var current = await WriteAsync(past.Rules, expected, note, context.RequestAborted).ConfigureAwait(false);
        SetEdited(context, current);
        WarningAnswers.SetHeader(context.Response, current.Rules);
        return TypedResults.Ok(new Bodies.VersionAnswer(current.Version));
    }

    private Bodies.RuleDifference DifferenceOf(long? from, IReadOnlyList<Rule> older, long to, IReadOnlyList<Rule> newer)
    {
        var diff = RuleDiff.Between(older, newer);
        var effects = StateEffects.Between(older, newer);
        var current = rules.Current;

        // The present overrides tell nothing about an earlier edit.
        if (from == current.Version)
        {
            effects.AddRange(StateEffects.OnOverrides(current, newer, rules.Overrides, options.Clock.GetUtcNow().UtcTicks));
        }

        return new(
            from,
            to,
            diff.Added.Select(rule => new Bodies.Rule(rule)),
            diff.Removed.Select(rule => new Bodies.Rule(rule)),
            diff.Changed,
            diff.IsReordered,
            effects.Count > 0 ? effects.Select(Bodies.Effect.Of) : null);
    }

    private async ValueTask<PastRules> FindAsync(string field, string version, CancellationToken cancellationToken)
    {
        var number = QueryNames.Number(field, version, 0, long.MaxValue)!.Value;
        return await history!.FindAsync(number, cancellationToken).ConfigureAwait(false) ?? throw new ApiProblemException(new ApiProblem(
            404, "no-such-version", $"Version {version} of the rules is not kept; GET /v1/history lists those that are.")
        {
            Field = field,
            Value = version,
        });
    }
}
