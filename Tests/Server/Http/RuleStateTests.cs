namespace Throttle.Tests.Server.Http;

/// <summary>Previews, renames and purges over HTTP.</summary>
public sealed class RuleStateTests : IAsyncLifetime
{
    private const string Rules = """
        version: 1
        rules:
          # What customers have bought.
          - { id: paid, key: user, limit: { algorithm: credits, max: 100, initial: 10, debt: 5 } }
          - { id: monthly, key: team, limit: { algorithm: fixed-window, limit: 9, calendar: month, billing-day-by: day } }
        """;

    private const string Ask = """{"attributes":{"user":"1"}}""";
    private TestNode _node = null!;

    public async Task InitializeAsync()
    {
        _node = await TestNode.StartAsync(Rules);
        await _node.AskAsync(Ask);
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Previews_NameTheEffectsAndChangeNothing()
    {
        await ExpectAsync(200, "'code':'balances-rest','warning':true", "POST /v1/diff", "{'version':1,'rules':[]}");
        await ExpectAsync(400, "unique", "POST /v1/diff", "{'version':1,'rules':[{'id':'a','limit':{'algorithm':'block'}},{'id':'a','limit':{'algorithm':'block'}}]}");
        await ExpectAsync(200, "balances-kept", "POST /v1/rules/paid/diff", "{'key':'user','limit':{'algorithm':'credits','max':1}}");
        await ExpectAsync(200, "'reset':[{'rule':'paid','code':'balance-ends'", "GET /v1/rules/paid/effects");
        await ExpectAsync(200, "'limit':100,'remaining':8", "POST /v1/acquire", Ask);
    }

    [Fact]
    public async Task Rename_ShowsBucketsAndOverridesUnderTheNewId()
    {
        await ExpectAsync(200, "", "PUT /v1/overrides/paid/2", "{'limit':{'algorithm':'block'}}");
        await ExpectAsync(400, "unique", "POST /v1/rules/paid/rename", "{'to':'monthly'}");
        await ExpectAsync(400, "a-z", "POST /v1/rules/paid/rename", "{'to':'No Id'}");
        await ExpectAsync(200, "'version':2", "POST /v1/rules/paid/rename", "{'to':'wallet'}");

        await ExpectAsync(200, "'remaining':9", "GET /v1/buckets/wallet");
        await ExpectAsync(200, "'rule':'wallet'", "GET /v1/overrides?rule=wallet");
        await ExpectAsync(200, "'rule':'wallet'", "GET /v1/overrides/wallet/2");
        await ExpectAsync(404, "no-such-override", "GET /v1/overrides/paid/2");
        await ExpectAsync(200, "'overrides':[]", "GET /v1/overrides?rule=paid");
        await ExpectAsync(200, "'removed':false", "DELETE /v1/overrides/paid/2");
        await ExpectAsync(200, "'removed':true", "DELETE /v1/overrides/wallet/2");
        var file = await File.ReadAllTextAsync(_node.RulesPath);
        Assert.Contains("buckets: paid", file, StringComparison.Ordinal);
        Assert.Contains("# What customers have bought.", file, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Purge_OfARenamedAndRemovedRule_FindsItsBucketsAndIsAudited()
    {
        await ExpectAsync(404, "no-such-rule", "POST /v1/rules/payd/purge");
        await ExpectAsync(200, "", "POST /v1/rules/paid/rename", "{'to':'wallet'}");
        await ExpectAsync(409, "buckets-in-use", "POST /v1/rules/paid/purge");
        await ExpectAsync(200, "", "DELETE /v1/rules/wallet");

        await ExpectAsync(200, "'version':4", "POST /v1/rules/wallet/purge?comment=closed");

        await ExpectAsync(200, "'action':'purge','rule':'paid','before':'3','after':'4','comment':'closed'", "GET /v1/audit");
        await ExpectAsync(200, "purge of paid: closed", "GET /v1/history");
        await ExpectAsync(200, "", "POST /v1/rollback", "{'version':1}");
        await ExpectAsync(409, "buckets-in-use", "POST /v1/rules/wallet/purge");
        await ExpectAsync(200, "'remaining':9", "POST /v1/acquire", Ask);
    }

    [Fact]
    public async Task BillingDay_OverHttp_IsReadOrRefused()
    {
        await ExpectAsync(400, "use 1 to 31", "POST /v1/acquire", "{'attributes':{'team':'1','day':'32'}}");
        await ExpectAsync(200, "'resetAfter':86400", "POST /v1/acquire", "{'attributes':{'team':'1','day':'2'}}");
    }

    private async Task ExpectAsync(int status, string part, string request, string? body = null)
    {
        using var response = await _node.SendAsync(new(request.Split(' ')[0]), request.Split(' ')[1], body?.Replace('\'', '"'), "application/json");
        var text = await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode == status && text.Contains(part.Replace('\'', '"'), StringComparison.Ordinal), $"{request}: {response.StatusCode} {text}");
    }
}
