using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Net.Http.Headers;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Http;

/// <summary><c>/v1/rules</c>: shows the rules, replaces all of them, or changes one. <c>/v1/history</c>: earlier versions.</summary>
internal sealed partial class RuleEndpoint(
    IRules rules, ThrottleApiOptions options, ILogger<RuleEndpoint> log, IRuleVersions? versions = null, IRuleHistory? history = null)
{
    /// <summary>The header with the name of the old rule file, if an edit could not keep the file's comments.</summary>
    public const string KeptHeader = "Rule-File-Kept";

    /// <summary>The description of this header.</summary>
    public const string KeptMeaning = "The name of a copy of the old rule file, beside the new one. The answer has this header only if the edit could not keep the file's comments.";

    private const string MatchMeaning = "The ETag of the version that the edit is based on.";

    /// <summary>The description of the ETag.</summary>
    public const string TagMeaning = "The version of the rules, for If-Match.";

    private const int MaxAttempts = 100;

    /// <summary>The longest time that the other nodes may take to report their versions, so that a stopped node does not delay the answer.</summary>
    private static readonly TimeSpan VersionsTimeout = Timeouts.OfStep(TimeSpan.FromSeconds(1));

    /// <summary>Adds the endpoints to the server's routes.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var endpoint = ActivatorUtilities.CreateInstance<RuleEndpoint>(routes.ServiceProvider);
        var readings = routes.MapGroup("").Needs(TokenPolicies.Read).WithHeader("ETag", TagMeaning, 200);
        readings.MapMethods("/v1/rules", ApiRoutes.Reading, endpoint.ShowAsync).AsApi("showRules").Gives<Bodies.RuleSet>(200);
        readings.MapMethods("/v1/rules/{id}", ApiRoutes.Reading, endpoint.ShowOne).AsApi("showRule").Gives<Bodies.Rule>(200).Fails(404);
        routes.MapPost("/v1/rules/{id}/diff", endpoint.PreviewAsync).AsApi("previewRule").Takes<Bodies.Rule>(RuleBody.Json, RuleBody.Yaml)
            .Needs(TokenPolicies.Read);
        var edits = routes.MapGroup("").Needs(TokenPolicies.Edit).Fails(400, 409, 412, 503)
            .WithHeader("ETag", TagMeaning, 200, 201).WithHeader(KeptHeader, KeptMeaning, 200, 201);
        edits.MapPut("/v1/rules", endpoint.ReplaceAsync).AsApi("replaceRules").Takes<Bodies.RuleSet>(RuleBody.Json, RuleBody.Yaml);
        edits.MapPut("/v1/rules/{id}", endpoint.PutOneAsync).AsApi("putRule").Takes<Bodies.Rule>(RuleBody.Json, RuleBody.Yaml)
            .WithHeader(WarningAnswers.Header, WarningAnswers.Meaning, 200, 201);
        edits.MapDelete("/v1/rules/{id}", endpoint.DeleteOneAsync).AsApi("deleteRule").Fails(404);
        endpoint.MapState(routes.MapGroup("").Needs(TokenPolicies.Read), edits);
        if (routes.ServiceProvider.GetService<IRuleHistory>() is not null)
        {
            endpoint.MapHistory(routes.MapGroup("").Needs(TokenPolicies.Read).Fails(400));
            edits.MapPost("/v1/rollback", endpoint.RollBackAsync).AsApi("rollBack").Fails(404)
                .WithHeader(WarningAnswers.Header, WarningAnswers.Meaning, 200);
        }
    }

    /// <summary>Shows the active rules</summary>
    /// <remarks>
    /// The ETag is the version of the rules. The answer is YAML if the request prefers it. In a cluster, the JSON also contains the version
    /// that each node applies.
    /// </remarks>
    public async Task<IResult> ShowAsync(HttpContext context, CancellationToken cancellationToken)
    {
        context.Response.Headers.Vary = HeaderNames.Accept;
        if (RuleBody.WantsYaml(context.Request))
        {
            var current = rules.Current;
            SetTag(context, current);
            return TypedResults.Text(RuleFileWriter.Write(current.Rules), "application/yaml; charset=utf-8");
        }

        var nodes = await NodesAsync(cancellationToken).ConfigureAwait(false);
        var shown = rules.Current;
        SetTag(context, shown);
        return TypedResults.Ok(Body(shown, nodes));
    }

    /// <summary>Shows one rule</summary>
    /// <remarks>The ETag is the version of all rules. The answer is YAML if the request prefers it.</remarks>
    /// <param name="context">The request.</param>
    /// <param name="id">The rule's id.</param>
    public IResult ShowOne(HttpContext context, string id)
    {
        context.Response.Headers.Vary = HeaderNames.Accept;
        var current = rules.Current;
        var index = current.IndexOf(id);
        if (index < 0)
        {
            throw NoSuchRule(id);
        }

        SetTag(context, current);
        return RuleBody.WantsYaml(context.Request)
            ? TypedResults.Text(RuleFileWriter.Write(current.Rules[index]), "application/yaml; charset=utf-8")
            : TypedResults.Ok(new Bodies.Rule(current.Rules[index]));
    }

    /// <summary>Shows what an edit of a rule would change, and changes nothing</summary>
    /// <remarks>Answers 400 with every fault if the edit would be refused.</remarks>
    /// <param name="context">The request, whose body contains the rule.</param>
    /// <param name="id">The rule's id.</param>
    public async Task<Ok<Bodies.RuleDifference>> PreviewAsync(HttpContext context, string id)
    {
        var rule = await RuleBody.ReadRuleAsync(context, id).ConfigureAwait(false);
        var before = rules.Current;
        var after = new RuleSet(With(before, rule), before.Version + 1);
        return TypedResults.Ok(DifferenceOf(before.Version, before.Rules, after.Version, after.Rules));
    }

    /// <summary>Replaces all rules</summary>
    /// <remarks>
    /// The content type selects YAML or JSON. Either all rules are replaced or none. With If-Match, only this version is replaced. The
    /// server also updates the rule file.
    /// </remarks>
    /// <param name="ifMatch">The ETag of the version that the edit is based on.</param>
    /// <param name="context">The request, whose body contains the rules.</param>
    /// <param name="comment">The reason for the edit, for the history.</param>
    public async Task<Ok<Bodies.RuleSet>> ReplaceAsync(
        HttpContext context, [FromHeader(Name = "If-Match"), Description(MatchMeaning)] string? ifMatch, string? comment)
    {
        var (expected, note) = (ExpectedVersion(ifMatch), context.NoteOf(comment));
        CheckNoneMatch(context, rules.Current, id: null);
        var next = await RuleBody.ReadSetAsync(context).ConfigureAwait(false);
        var current = await WriteAsync(next, expected, note, context.RequestAborted).ConfigureAwait(false);
        SetEdited(context, current);
        return TypedResults.Ok(Body(current, null));
    }

    /// <summary>Adds or replaces one rule</summary>
    /// <remarks>A replaced rule keeps its position, and a new rule comes last. The body may leave out the id. With the header
    /// If-None-Match: *, the rule is only added, and the answer is 412 if it exists.</remarks>
    /// <param name="id">The rule's id.</param>
    /// <param name="ifMatch">The ETag of the version that the edit is based on.</param>
    /// <param name="context">The request, whose body contains the rule.</param>
    /// <param name="comment">The reason for the edit, for the history.</param>
    public async Task<Results<Ok<Bodies.Rule>, Created<Bodies.Rule>>> PutOneAsync(
        HttpContext context, string id, [FromHeader(Name = "If-Match"), Description(MatchMeaning)] string? ifMatch, string? comment)
    {
        var (expected, note) = (ExpectedVersion(ifMatch), context.NoteOf(comment));
        var rule = await RuleBody.ReadRuleAsync(context, id).ConfigureAwait(false);
        await CheckRestingAsync(context, rule).ConfigureAwait(false);
        var isNew = false;
        var current = await EditAsync(
            expected,
            note,
            before =>
            {
                CheckBuckets(context, before, rule);
                isNew = before.IndexOf(rule.Id) < 0;
                CheckNoneMatch(context, before, rule.Id);
                return With(before, rule);
            },
            context.RequestAborted).ConfigureAwait(false);
        SetEdited(context, current);
        WarningAnswers.SetHeader(context.Response, [rule]);
        var body = new Bodies.Rule(rule);
        return isNew ? TypedResults.Created((string?)null, body) : TypedResults.Ok(body);
    }

    /// <summary>Deletes one rule</summary>
    /// <remarks>The answer is the new version of the rules.</remarks>
    /// <param name="context">The request.</param>
    /// <param name="id">The rule's id.</param>
    /// <param name="ifMatch">The ETag of the version that the edit is based on.</param>
    /// <param name="comment">The reason for the edit, for the history.</param>
    public async Task<Ok<Bodies.VersionAnswer>> DeleteOneAsync(
        HttpContext context, string id, [FromHeader(Name = "If-Match"), Description(MatchMeaning)] string? ifMatch, string? comment)
    {
        var current = await EditAsync(
            ExpectedVersion(ifMatch),
            context.NoteOf(comment),
            before =>
            {
                CheckNoneMatch(context, before, id);
                context.CheckRemoval(before, id);
                return before.IndexOf(id) is >= 0 and var index ? before.Rules.RemoveAt(index) : throw NoSuchRule(id);
            },
            context.RequestAborted).ConfigureAwait(false);
        SetEdited(context, current);
        return TypedResults.Ok(new Bodies.VersionAnswer(current.Version));
    }

    /// <summary>Returns the rules with one more, or with one replaced.</summary>
    private static ImmutableArray<Rule> With(RuleSet set, Rule rule) =>
        set.IndexOf(rule.Id) is >= 0 and var index ? set.Rules.SetItem(index, rule) : set.Rules.Add(rule);

    private static Bodies.RuleSet Body(RuleSet set, IReadOnlyList<NodeRules>? nodes) =>
        new(set.Version, nodes, set.Rules.Select(rule => new Bodies.Rule(rule))) { Warnings = WarningAnswers.ListOf(set.Rules) };

    private async ValueTask<IReadOnlyList<NodeRules>?> NodesAsync(CancellationToken cancellationToken)
    {
        if (versions is null)
        {
            return null;
        }

        using var timeout = new CancellationTokenSource(VersionsTimeout, options.RealTime);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        return await versions.GetAsync(either.Token).ConfigureAwait(false);
    }

    private async ValueTask<RuleSet> WriteAsync(
        IReadOnlyList<Rule> next, long? expected, EditNote note, CancellationToken cancellationToken)
    {
        try
        {
            return await rules.ReplaceAsync(next, expected, note, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException) when (options.RuleFileError?.Invoke() is InvalidRulesException fault)
        {
            throw new ApiProblemException(new ApiProblem(
                409,
                "rule-file-faulty",
                "The rule file has a fault, and this edit would overwrite the file; correct the file, or use PUT /v1/rules without If-Match. The rules have not changed.")
            {
                Faults = fault.Faults,
            });
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotWritten(log, e.Message);
            throw new ApiProblemException(
                503,
                "rules-not-written",
                "The edit could not be stored. The rules in force have not changed; "
                    + "read them before you repeat the edit. The log describes the reason.");
        }
    }

    /// <summary>Edits the rules in force. If the caller named no version, the edit is retried until no other edit interferes.</summary>
    private async ValueTask<RuleSet> EditAsync(
        long? expected, EditNote note, Func<RuleSet, IReadOnlyList<Rule>> edit, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var before = rules.Current;
            if (expected is { } version && version != before.Version)
            {
                throw new RuleVersionConflictException(version, before.Version);
            }

            try
            {
                return await WriteAsync(edit(before), before.Version, note, cancellationToken).ConfigureAwait(false);
            }
            catch (RuleVersionConflictException) when (expected is null && attempt < MaxAttempts)
            {
                // Another edit came first, so apply this one to the new rules.
            }
        }
    }

    /// <summary>Returns the version in <c>If-Match</c>, or null if any version is allowed.</summary>
    private long? ExpectedVersion(string? ifMatch)
    {
        if (ifMatch is null)
        {
            return null;
        }

        if (!EntityTagHeaderValue.TryParseStrictList([ifMatch], out var tags))
        {
            throw new ApiProblemException(ApiProblem.InvalidField(
                "If-Match", $"'{ifMatch}'", "the ETag of GET /v1/rules with its quotes, such as \"3\""));
        }

        if (tags.Any(tag => tag.Equals(EntityTagHeaderValue.Any)))
        {
            return null;
        }

        var current = rules.Current.Version;
        var isCurrent = tags.Any(tag => tag.Compare(TagOf(current), useStrongComparison: true));
        return isCurrent
            ? current
            : throw new ApiProblemException(Conflict($"If-Match is {ApiProblem.Shorten(ifMatch)}", current));
    }

    /// <summary>Applies <c>If-None-Match</c> (RFC 9110, 13.1.2) to an edit of one rule, or of all rules if there is no id.</summary>
    private static void CheckNoneMatch(HttpContext context, RuleSet set, string? id)
    {
        var header = context.Request.Headers.IfNoneMatch;
        if (header.Count == 0)
        {
            return;
        }

        if (!EntityTagHeaderValue.TryParseStrictList(header, out var tags))
        {
            throw new ApiProblemException(ApiProblem.InvalidField(HeaderNames.IfNoneMatch, $"'{header}'", "* or an ETag with its quotes"));
        }

        if ((id is null || set.IndexOf(id) >= 0) && tags.Any(tag => tag.Equals(EntityTagHeaderValue.Any) || tag.Compare(TagOf(set.Version), useStrongComparison: false)))
        {
            var what = id is null ? "The rules exist" : $"Rule '{id}' exists";
            throw new ApiProblemException(new ApiProblem(412, "already-exists", $"{what} already, so If-None-Match forbids this edit. Nothing has changed.")
            {
                Field = HeaderNames.IfNoneMatch,
                CurrentVersion = set.Version,
            });
        }
    }

    internal static ApiProblem Conflict(string what, long current) => new(
        412,
        "version-conflict",
        string.Create(CultureInfo.InvariantCulture, $"{what}, but the rules are at version {current}; read them again and repeat the edit."))
    {
        Field = "If-Match",
        CurrentVersion = current,
    };

    private static EntityTagHeaderValue TagOf(long version) =>
        new(string.Create(CultureInfo.InvariantCulture, $"\"{version}\""));

    private static void SetTag(HttpContext context, RuleSet set) =>
        context.Response.Headers.ETag = TagOf(set.Version).ToString();

    private void SetEdited(HttpContext context, RuleSet set)
    {
        SetTag(context, set);
        if (options.RuleFileKept?.Invoke() is { } path)
        {
            context.Response.Headers[KeptHeader] = Uri.EscapeDataString(Path.GetFileName(path));
        }
    }

    private static ApiProblemException NoSuchRule(string id) => new(new ApiProblem(
        404, "no-such-rule", $"There is no rule '{ApiProblem.Shorten(id)}'; GET /v1/rules lists them.")
    {
        Field = "id",
        Value = ApiProblem.Shorten(id),
    });

    [LoggerMessage(1, LogLevel.Error, "{Reason}")]
    private static partial void LogNotWritten(ILogger log, string reason);
}
