using System.Text.Json;
using Throttle.Server.Webhooks;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Webhooks;

/// <summary>Runs the manual's signature check against a real delivery.</summary>
public sealed class DocumentedReceiverTests
{
    private const string Caller = """
        import json, sys
        secret, headers = sys.argv[1], json.loads(sys.argv[2])
        print(is_ours(secret, headers, b"hello"), is_ours(secret, headers, b"changed"))
        """;

    [ProgramFact("python3")]
    public async Task SignatureCheck_AcceptsADelivery_AndRejectsAChangedBody()
    {
        // The manual's command ends the secret's file with a line break.
        var secret = $"whsec_{Convert.ToBase64String("twenty-four bytes or a few more"u8)}\n";
        await using var hook = await Hook.StartAsync();
        var rules = WebhookTests.RulesOf(hook.Url);
        await using var node = await TestNode.StartAsync(rules, options => options.Webhooks.Secret = WebhookSecret.Parse(secret));
        using var response = await node.SendAsync(HttpMethod.Post, "/v1/queues/mail/42?id=1", "hello", "text/plain");
        Assert.Equal(202, (int)response.StatusCode);
        await Eventually.IsTrueAsync(() => hook.Calls.Count > 0, "a delivery");
        var blocks = Document.Read("docs/queues.md").Split(["```python", "```"], StringSplitOptions.None);
        var check = blocks.Single(block => block.Contains("def is_ours", StringComparison.Ordinal));
        var headers = JsonSerializer.Serialize(hook.Calls[0].Headers);

        var run = await TestProcess.RunAsync("python3", "-c", check + Caller, secret, headers);

        Assert.Equal("", run.Error);
        Assert.Equal("True False", run.Output.Trim());
    }
}
