using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Throttle.AspNetCore.Answers;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.Http;
using Throttle.Server.RuleFiles;

namespace Throttle.Cli.Nodes;

/// <summary>Speaks to a running node. What goes wrong is a <see cref="CliException"/> that names the node.</summary>
internal sealed class NodeClient : IDisposable
{
    private const string Yaml = "application/yaml";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly HttpClient _http;
    private readonly Uri _server;

    /// <summary>A client of the node at this address; null for the default one.</summary>
    /// <param name="server">The address.</param>
    /// <param name="adminToken">The node's token, or null where it wants none.</param>
    /// <exception cref="CliException">The address is no HTTP URL.</exception>
    public NodeClient(string? server, string? adminToken = null)
    {
        var text = server ?? CommonOptions.DefaultServer;
        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri)
            || (!string.Equals(uri.Scheme, "http", StringComparison.Ordinal) && !string.Equals(uri.Scheme, "https", StringComparison.Ordinal)))
        {
            throw new CliException($"--server is '{text}'; use a URL such as {CommonOptions.DefaultServer}.");
        }

        _server = new Uri(uri.AbsoluteUri.TrimEnd('/') + "/");
        _http = new HttpClient { Timeout = Timeout };

        // An application refuses changes that could be forms of another site.
        _http.DefaultRequestHeaders.Add(CrossSite.ConsoleHeader, "1");
        if (adminToken is not null)
        {
            // Unchecked: a token may hold characters that the header's own form does not know; the node judges it.
            _http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", $"Bearer {adminToken}");
        }
    }

    /// <summary>Asks for permits, and takes them when they are granted.</summary>
    /// <returns>The answer as the node wrote it, allowed or refused.</returns>
    public async Task<string> AcquireAsync(Attributes attributes, long cost, CancellationToken cancellationToken) =>
        (await PostAsync("v1/acquire", new { attributes = Json(attributes), cost }, "allowed", cancellationToken).ConfigureAwait(false)).GetRawText();

    /// <summary>Asks for one permit to make a call with, now or later.</summary>
    /// <returns>The answer, allowed or refused.</returns>
    public Task<JsonElement> ReserveAsync(Attributes attributes, TimeSpan maxWait, CancellationToken cancellationToken) =>
        PostAsync("v1/acquire", new { attributes = Json(attributes), wait = Ticks.ToSeconds(maxWait.Ticks) }, "allowed", cancellationToken);

    /// <summary>Asks whether the call of a permit may run now.</summary>
    public Task<JsonElement> StartAsync(Attributes attributes, decimal at, CancellationToken cancellationToken) =>
        PostAsync("v1/start", new { attributes = Json(attributes), at }, "outcome", cancellationToken);

    /// <summary>Tells how long ago the call of a permit ran.</summary>
    public Task<JsonElement> ReportStartedAsync(Attributes attributes, decimal at, TimeSpan ago, CancellationToken cancellationToken) =>
        PostAsync("v1/started", new { attributes = Json(attributes), at, ago = Ticks.ToSeconds(ago.Ticks) }, "useful", cancellationToken);

    /// <summary>Gives a permit back.</summary>
    public Task<JsonElement> ReturnAsync(Attributes attributes, decimal at, CancellationToken cancellationToken) =>
        PostAsync("v1/return", new { attributes = Json(attributes), at }, "returned", cancellationToken);

    /// <summary>The rules in force, with their version.</summary>
    public async Task<RuleSet> GetRulesAsync(CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(_server, "v1/rules"));
        request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue(Yaml));
        using var response = await SendAsync(request, cancellationToken).ConfigureAwait(false);
        var body = await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.OK || !TryReadVersion(response, out var version))
        {
            throw Failure(response, body);
        }

        return new RuleSet(ReadRules(body), version);
    }

    private IReadOnlyList<Rule> ReadRules(string body)
    {
        try
        {
            return RuleFileReader.Read(body);
        }
        catch (InvalidRulesException e)
        {
            throw new CliException($"{_server} answered rules that this version of the command cannot read: {e.Faults[0]}");
        }
    }

    /// <summary>Gets the rules of an earlier version.</summary>
    public async Task<IReadOnlyList<Rule>> GetRulesAsync(string version, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(_server, $"v1/history/{version}"));
        request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue(Yaml));
        using var response = await SendAsync(request, cancellationToken).ConfigureAwait(false);
        var body = await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
        return response.StatusCode == HttpStatusCode.OK ? ReadRules(body) : throw Failure(response, body);
    }

    /// <summary>Gets the latest versions of the rules.</summary>
    /// <returns>The answer as the node wrote it.</returns>
    public Task<string> GetHistoryAsync(long limit, CancellationToken cancellationToken) =>
        GetAsync("v1/history", "versions", cancellationToken, ("limit", $"{limit}"));

    /// <summary>Gets the latest changes by administrators.</summary>
    /// <returns>The answer as the node wrote it.</returns>
    public Task<string> GetAuditAsync(long limit, CancellationToken cancellationToken) =>
        GetAsync("v1/audit", "entries", cancellationToken, ("limit", $"{limit}"));

    /// <summary>Asks what replacing all rules would change.</summary>
    public Task<JsonElement> PreviewRulesAsync(string yaml, CancellationToken cancellationToken) =>
        AskAsync(HttpMethod.Post, "v1/diff", new StringContent(yaml, Encoding.UTF8, Yaml), "changed", cancellationToken);

    /// <summary>Gets the limits of single keys.</summary>
    /// <returns>The answer as the node wrote it.</returns>
    public Task<string> GetOverridesAsync(string? rule, long limit, CancellationToken cancellationToken) =>
        GetAsync("v1/overrides", "overrides", cancellationToken, ("limit", $"{limit}"), ("rule", rule));

    /// <summary>Gets the override of a key, or else that of the longest pattern that fits.</summary>
    /// <returns>The answer as the node wrote it; null if there is no such override.</returns>
    public async Task<string?> FindOverrideAsync(string rule, string key, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(_server, PathOf(rule, key)));
        using var response = await SendAsync(request, cancellationToken).ConfigureAwait(false);
        var body = await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
        return response.StatusCode switch
        {
            HttpStatusCode.OK => body,
            HttpStatusCode.NotFound => null,
            _ => throw Failure(response, body),
        };
    }

    /// <summary>Sets the limit of a key or a pattern.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="key">The key or the pattern.</param>
    /// <param name="yaml">The limit, its end and its reason.</param>
    /// <param name="cancellationToken">Gives up; the override may or may not be set then.</param>
    /// <returns>The answer as the node wrote it.</returns>
    public async Task<string> SetOverrideAsync(string rule, string key, string yaml, CancellationToken cancellationToken) =>
        (await AskAsync(HttpMethod.Put, PathOf(rule, key), new StringContent(yaml, Encoding.UTF8, Yaml), "author", cancellationToken)
            .ConfigureAwait(false)).GetRawText();

    /// <summary>Removes the override of a key or a pattern.</summary>
    /// <returns>Whether there was one.</returns>
    public async Task<bool> RemoveOverrideAsync(string rule, string key, string? reason, CancellationToken cancellationToken)
    {
        var path = PathOf(rule, key) + (reason is null ? "" : $"&reason={Uri.EscapeDataString(reason)}");
        return (await AskAsync(HttpMethod.Delete, path, null, "removed", cancellationToken).ConfigureAwait(false)).GetProperty("removed").GetBoolean();
    }

    /// <summary>Gets the current instant of the node's clock.</summary>
    public async Task<DateTimeOffset> GetNowAsync(CancellationToken cancellationToken) =>
        (await AskAsync(HttpMethod.Get, "health/ready", null, "utc", cancellationToken).ConfigureAwait(false)).GetProperty("utc").GetDateTimeOffset();

    /// <summary>Gets the warning of the node's health check; null if it has none, or does not answer.</summary>
    public async Task<string?> GetWarningAsync(CancellationToken cancellationToken)
    {
        try
        {
            var health = await AskAsync(HttpMethod.Get, "health/ready", null, "utc", cancellationToken).ConfigureAwait(false);
            return health.TryGetProperty("warning", out var warning) ? warning.GetString() : null;
        }
        catch (CliException)
        {
            return null;
        }
    }

    // In the query, a key can have any characters.
    private static string PathOf(string rule, string key) => $"v1/overrides/{Uri.EscapeDataString(rule)}?key={Uri.EscapeDataString(key)}";

    /// <summary>Puts an earlier version of the rules in force again.</summary>
    /// <param name="version">The earlier version.</param>
    /// <param name="ifVersion">The version that must be in force before, or null for any.</param>
    /// <param name="comment">The reason, or null.</param>
    /// <param name="cancellationToken">Gives up; the rules may or may not be in force then.</param>
    /// <returns>The version now in force.</returns>
    public Task<long> RollBackAsync(long version, long? ifVersion, string? comment, CancellationToken cancellationToken) =>
        EditAsync(HttpMethod.Post, "v1/rollback", JsonContent.Create(new { version }), ifVersion, comment, cancellationToken);

    /// <summary>Gives a rule another id, and returns the new version of the rules.</summary>
    public Task<long> RenameAsync(string rule, string to, long? ifVersion, string? comment, CancellationToken cancellationToken) =>
        EditAsync(HttpMethod.Post, $"v1/rules/{Uri.EscapeDataString(rule)}/rename", JsonContent.Create(new { to }), ifVersion, comment, cancellationToken);

    /// <summary>Ends all buckets of a rule, and returns the new version of the rules.</summary>
    public Task<long> PurgeAsync(string rule, long? ifVersion, string? comment, CancellationToken cancellationToken) =>
        EditAsync(HttpMethod.Post, $"v1/rules/{Uri.EscapeDataString(rule)}/purge", null, ifVersion, comment, cancellationToken);

    /// <summary>Puts a whole set of rules in force.</summary>
    /// <param name="yaml">The rule file's text.</param>
    /// <param name="ifVersion">The version that the rules were edited from, or null to overwrite whatever is there.</param>
    /// <param name="comment">The reason, or null.</param>
    /// <param name="cancellationToken">Gives up; the rules may or may not be in force then.</param>
    /// <returns>The version now in force.</returns>
    public Task<long> PutRulesAsync(string yaml, long? ifVersion, string? comment, CancellationToken cancellationToken) =>
        EditAsync(HttpMethod.Put, "v1/rules", new StringContent(yaml, Encoding.UTF8, Yaml), ifVersion, comment, cancellationToken);

    private async Task<long> EditAsync(HttpMethod method, string path, HttpContent? content, long? ifVersion, string? comment, CancellationToken cancellationToken)
    {
        var query = comment is null ? "" : $"?comment={Uri.EscapeDataString(comment)}";
        using var request = new HttpRequestMessage(method, new Uri(_server, path + query)) { Content = content };
        if (ifVersion is { } expected)
        {
            request.Headers.IfMatch.Add(new EntityTagHeaderValue(string.Create(CultureInfo.InvariantCulture, $"\"{expected}\"")));
        }

        using var response = await SendAsync(request, cancellationToken).ConfigureAwait(false);
        return response.StatusCode == HttpStatusCode.OK && TryReadVersion(response, out var version)
            ? version
            : throw Failure(response, await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Gets the decisions of the server, or of its cluster.</summary>
    /// <param name="rule">Only this rule, or null for all.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The answer as the node wrote it.</returns>
    public Task<string> GetUsageAsync(string? rule, CancellationToken cancellationToken) =>
        GetAsync("v1/usage", "rules", cancellationToken, ("rule", rule));

    /// <summary>Gets the keys with the most decisions of an outcome.</summary>
    /// <returns>The answer as the node wrote it.</returns>
    public Task<string> GetTopAsync(string? rule, string outcome, long count, CancellationToken cancellationToken) =>
        GetAsync("v1/top", "keys", cancellationToken, ("rule", rule), ("outcome", outcome), ("count", $"{count}"));

    /// <summary>Gets the decisions of the time until now.</summary>
    /// <returns>The answer as the node wrote it.</returns>
    public Task<string> GetSeriesAsync(string span, CancellationToken cancellationToken) =>
        GetAsync("v1/series", "rules", cancellationToken, ("span", span));

    /// <summary>Gets the reason why a rule allows or refuses a key.</summary>
    /// <returns>The answer as the node wrote it.</returns>
    public Task<string> ExplainAsync(string rule, string key, string? plan, CancellationToken cancellationToken) =>
        GetAsync("v1/explain", "explanation", cancellationToken, ("rule", rule), ("key", key), ("plan", plan));

    /// <summary>Finds a customer under all rules.</summary>
    public Task<string> SearchAsync(string key, CancellationToken cancellationToken) => GetAsync("v1/search", "known", cancellationToken, ("key", key));

    /// <summary>Allows the time that a server needs to scan a large store. Call it before the first request.</summary>
    public NodeClient ForScans()
    {
        _http.Timeout = TimeSpan.FromMinutes(30);
        return this;
    }

    /// <summary>Gets a page of the buckets of a rule.</summary>
    /// <returns>The answer as the node wrote it.</returns>
    public Task<string> ListBucketsAsync(string rule, string? after, int limit, CancellationToken cancellationToken) =>
        GetAsync($"v1/buckets/{Uri.EscapeDataString(rule)}", "buckets", cancellationToken, ("limit", $"{limit}"), ("after", after));

    /// <summary>Gets a page of the dead letters of a key, or of the whole rule if the key is null.</summary>
    /// <returns>The answer as the node wrote it.</returns>
    public Task<string> ListFailedAsync(string rule, string? key, string? after, CancellationToken cancellationToken) =>
        GetAsync($"v1/failed/{Uri.EscapeDataString(rule)}", "failed", cancellationToken, ("key", key), ("limit", "100"), ("after", after));

    /// <summary>Gets the state of a queue.</summary>
    /// <returns>The answer as the node wrote it.</returns>
    public Task<string> GetQueueAsync(string rule, string key, CancellationToken cancellationToken) =>
        GetAsync($"v1/queues/{Uri.EscapeDataString(rule)}", "length", cancellationToken, ("key", key));

    /// <summary>Changes many items of work, and returns their number.</summary>
    /// <param name="action"><c>retry-failed</c>, <c>remove-failed</c> or <c>clear-queue</c>.</param>
    /// <param name="rule">The rule.</param>
    /// <param name="key">The key; null for all keys.</param>
    /// <param name="reason">The reason, or null.</param>
    /// <param name="cancellationToken">Gives up; the server goes on.</param>
    public async Task<long> ChangeWorkAsync(string action, string rule, string? key, string? reason, CancellationToken cancellationToken)
    {
        object body = key is null ? new { allKeys = true, reason } : new { key, reason };
        var path = $"v1/rules/{Uri.EscapeDataString(rule)}/{action}";
        var answer = await PostAsync(path, body, "count", cancellationToken).ConfigureAwait(false);
        return answer.GetProperty("count").GetInt64();
    }

    /// <summary>Erases a customer.</summary>
    /// <returns>The answer as the node wrote it.</returns>
    public async Task<string> EraseAsync(string value, string? attribute, bool dryRun, string? reason, CancellationToken cancellationToken) =>
        (await PostAsync("v1/erase", new { value, attribute, dryRun, reason }, "erased", cancellationToken).ConfigureAwait(false)).GetRawText();

    /// <summary>Gets the nodes of a cluster.</summary>
    /// <returns>The answer as the node wrote it.</returns>
    public Task<string> GetClusterAsync(CancellationToken cancellationToken) => GetAsync("v1/cluster", "nodes", cancellationToken);

    /// <summary>Receives the events of a stream, until the node ends it.</summary>
    /// <param name="path">The path, such as <c>v1/tail</c>.</param>
    /// <param name="query">The names and values of the query. Those without a value are left out.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    /// <returns>The data of each event, as the node wrote it.</returns>
    public async IAsyncEnumerable<string> FollowAsync(
        string path, (string Name, string? Value)[] query, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(_server, path + QueryOf(query)));
        using var response = await SendAsync(request, cancellationToken, HttpCompletionOption.ResponseHeadersRead).ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.OK)
        {
            throw Failure(response, await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false));
        }

        using var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await using var events = SseParser.Create(stream).EnumerateAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);
        while (await MoveAsync(events).ConfigureAwait(false))
        {
            yield return events.Current.Data;
        }

        throw new CliException($"{_server} has ended the stream.");
    }

    /// <summary>Waits for the next event. A server that stops cuts the stream off.</summary>
    private static async ValueTask<bool> MoveAsync(IAsyncEnumerator<SseItem<string>> events)
    {
        try
        {
            return await events.MoveNextAsync().ConfigureAwait(false);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Gives a key all its permits.</summary>
    /// <returns>Whether it lacked some.</returns>
    public async Task<bool> ResetAsync(string rule, string key, string? reason, CancellationToken cancellationToken)
    {
        var path = $"v1/buckets/{Uri.EscapeDataString(rule)}{QueryOf([("key", key), ("reason", reason)])}";
        return (await AskAsync(HttpMethod.Delete, path, null, "reset", cancellationToken).ConfigureAwait(false)).GetProperty("reset").GetBoolean();
    }

    /// <summary>Credits or debits a prepaid bucket, once for each id.</summary>
    /// <param name="action"><c>credit</c> or <c>debit</c>.</param>
    /// <param name="rule">The rule.</param>
    /// <param name="key">The key; empty for a rule without key attributes.</param>
    /// <param name="body">The fields of the request. Those that are null are left out, because an older server refuses fields that it does not know.</param>
    /// <param name="cancellationToken">Gives up; the balance may have changed.</param>
    /// <returns>Whether this call changed the balance, and what the bucket holds.</returns>
    public async Task<(bool IsNew, long Balance, long Limit, string? Warning)> TransferAsync(
        string action, string rule, string key, (string Name, object? Value)[] body, CancellationToken cancellationToken)
    {
        var path = $"v1/buckets/{Uri.EscapeDataString(rule)}/{action}{(key.Length > 0 ? $"?key={Uri.EscapeDataString(key)}" : "")}";
        var said = await PostAsync(path, body.Where(field => field.Value is not null).ToDictionary(StringComparer.Ordinal), $"{action}ed", cancellationToken).ConfigureAwait(false);
        var balance = said.TryGetProperty("balance", out var signed) ? signed : said.GetProperty("remaining");
        var warning = said.TryGetProperty("warning", out var text) ? text.GetString() : null;
        return (said.GetProperty($"{action}ed").GetBoolean(), balance.GetInt64(), said.GetProperty("limit").GetInt64(), warning);
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private static Dictionary<string, string> Json(Attributes attributes) =>
        attributes.ToDictionary(attribute => attribute.Name, attribute => attribute.Value, StringComparer.Ordinal);

    private static string QueryOf(IEnumerable<(string Name, string? Value)> query)
    {
        var given = query.Where(pair => pair.Value is not null).Select(pair => $"{pair.Name}={Uri.EscapeDataString(pair.Value!)}");
        return string.Join('&', given) is { Length: > 0 } text ? $"?{text}" : "";
    }

    private async Task<string> GetAsync(string path, string expected, CancellationToken cancellationToken, params (string Name, string? Value)[] query) =>
        (await AskAsync(HttpMethod.Get, path + QueryOf(query), null, expected, cancellationToken).ConfigureAwait(false)).GetRawText();

    private Task<JsonElement> PostAsync(string path, object body, string expected, CancellationToken cancellationToken) =>
        AskAsync(HttpMethod.Post, path, JsonContent.Create(body), expected, cancellationToken);

    /// <summary>Sends a request, and reads an answer that has the expected member. A refusal is an answer; so is a rule that could not be asked and says deny.</summary>
    private async Task<JsonElement> AskAsync(HttpMethod method, string path, HttpContent? content, string expected, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, new Uri(_server, path)) { Content = content };
        using var response = await SendAsync(request, cancellationToken).ConfigureAwait(false);
        var body = await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
        return response.StatusCode is HttpStatusCode.OK or HttpStatusCode.Forbidden or HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable
            && Parse<JsonElement>(body) is { ValueKind: JsonValueKind.Object } answer
            && answer.TryGetProperty(expected, out _)
                ? answer
                : throw Failure(response, body);
    }

    /// <summary>Parses a body; returns the default if it has another form.</summary>
    private static T? Parse<T>(string body)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(body, JsonSerializerOptions.Web);
        }
        catch (JsonException)
        {
            return default;
        }
    }

    private async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken, HttpCompletionOption completion = HttpCompletionOption.ResponseContentRead)
    {
        try
        {
            return await _http.SendAsync(request, completion, cancellationToken).ConfigureAwait(false);
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConnectionError)
        {
            throw new CliException($"No node answers at {_server} ({e.InnerException?.Message ?? e.Message}). Start one with 'throttle serve', or name it with --server.");
        }
        catch (HttpRequestException e)
        {
            throw new CliException($"{_server} cannot be asked: {e.Message}") { IsOutcomeUnknown = true };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new CliException($"{_server} has not answered for {_http.Timeout.TotalSeconds:0} s.") { IsOutcomeUnknown = true };
        }
    }

    private static bool TryReadVersion(HttpResponseMessage response, out long version)
    {
        version = 0;
        return response.Headers.ETag is { } tag
            && long.TryParse(tag.Tag.Trim('"'), NumberStyles.None, CultureInfo.InvariantCulture, out version);
    }

    /// <summary>Makes an error of the server's problem: its detail, and each fault of a set of rules on its own line.</summary>
    private CliException Failure(HttpResponseMessage response, string body)
    {
        var status = string.Create(CultureInfo.InvariantCulture, $"{(int)response.StatusCode} {response.ReasonPhrase}");
        if (Parse<ApiProblem>(body) is not { Detail: { } detail } problem)
        {
            if (response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
            {
                return new CliException(
                    $"{_server} answers {status}; give a token that it accepts in {TokenArguments.Variable}, --token-file or --token.");
            }

            return new CliException($"{_server} answers {status}, which is no answer of a throttle node.") { IsOutcomeUnknown = (int)response.StatusCode >= 500 };
        }

        var hint = response.StatusCode == HttpStatusCode.Unauthorized ? $" Here: {TokenArguments.Variable}, --token-file FILE, or --token TOKEN." : "";
        var faults = (problem.Faults ?? []).Select(fault => $"{Environment.NewLine}  {fault}");
        return new CliException($"{_server} answers {status}: {Tables.Printable(detail)}{hint}{string.Concat(faults)}");
    }
}
