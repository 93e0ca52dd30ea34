using System.Globalization;
using System.Text.RegularExpressions;
using Throttle.Core.Rules;
using Throttle.Server.Hosting;
using Throttle.Server.Regions;
using Throttle.Server.RuleFiles;
using Throttle.Server.Webhooks;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Files;

/// <summary>A server whose rules, secrets and certificate are mounted files.</summary>
public sealed class FollowedFilesTests
{
    private const string Block = """{"limit":{"algorithm":"block"}}""";

    private static readonly string Other = TestNode.PerClient.Replace("20", "30", StringComparison.Ordinal);

    [UnixFact]
    public async Task ReadOnly_EveryEditOfRules_IsRefusedWhileTheFileAndOverridesWork()
    {
        using var file = new MountedFile(TestNode.PerClient);
        await using var node = await TestNode.StartAsync(configure: server => (server.Options.Rules, server.Options.RulesReadOnly) = (file.Path, true));
        file.Swap("rules: [");
        await Eventually.IsTrueAsync(async () => await MetricAsync(node, "throttle_rules_file_stale") == 1, "the fault is measured");
        file.Swap(Other);
        await Eventually.IsTrueAsync(async () => node.Node.Rules.Current.Version == 2 && await MetricAsync(node, "throttle_rules_file_stale") == 0, "the file is in force");

        (string, string, string?)[] edits =
        [
            ("PUT", "/v1/rules", """{"version":1,"rules":[]}"""), ("PUT", "/v1/rules/new", Block), ("DELETE", "/v1/rules/per-client", null),
            ("POST", "/v1/rollback", """{"version":1}"""), ("POST", "/v1/rules/per-client/rename", """{"to":"other"}"""),
        ];
        foreach (var (method, path, body) in edits)
        {
            using var refused = await node.SendAsync(new(method), path, body);
            Assert.Equal("rules-read-only", (await TestNode.ProblemAsync(refused, 409)).GetProperty("code").GetString());
        }

        using var set = await node.SendAsync(HttpMethod.Put, "/v1/overrides/per-client/42", Block);
        Assert.Equal(429, (await node.AskAsync("""{"rule":"per-client","key":"42"}""")).Status);
        Assert.Equal((2, Other), (node.Node.Rules.Current.Version, await File.ReadAllTextAsync(file.Path)));
    }

    [Fact]
    public async Task Replace_WithTheRulesInForce_MakesNoVersion()
    {
        await using var node = await TestNode.StartAsync();
        foreach (var (rules, tag) in new[] { (TestNode.PerClient, "\"1\""), (Other, "\"2\""), (Other, "\"2\""), (TestNode.PerClient, "\"3\"") })
        {
            using var answer = await node.SendAsync(HttpMethod.Put, "/v1/rules", rules, "application/yaml");
            Assert.Equal(tag, answer.Headers.ETag?.Tag);
        }
    }

    [Fact]
    public async Task WatchedFile_EditedAfterAPurge_IsApplied()
    {
        await using var node = await TestNode.StartAsync();
        await node.Node.Rules.PurgeAsync("per-client");
        await File.WriteAllTextAsync(node.RulesPath, Other);

        await Eventually.IsTrueAsync(() => node.Node.Rules.Current.Version == 3, "the edit is in force");
    }

    [UnixFact]
    public async Task Secrets_Swapped_ApplyWithoutASignal()
    {
        static string Signing(int bytes) => $"whsec_{Convert.ToBase64String(Enumerable.Repeat((byte)1, bytes).ToArray())}";
        using MountedFile admin = new("first\n"), peer = new("\uFEFFpeer-1\r\n"), webhook = new(Signing(24)), certificate = new(TestCertificate.Pem(days: 3));
        var (regions, webhooks) = (new RegionOptions(), new WebhookOptions());
        await using var node = await TestNode.StartAsync(configure: server =>
        {
            (regions, webhooks) = (server.Get<RegionOptions>(), server.Webhooks);
            (regions.Name, regions.Peers, regions.IsAutomatic) = ("here", [$"http://127.0.0.1:{FreePorts.Take()}"], false);
            (server.Options.AdminTokenFile, webhooks.SecretFile, server.Options.Certificate) = (admin.Path, webhook.Path, certificate.Path);
            server.Bind("/no/such/folder", new Dictionary<string, string?> { ["Regions:TokenFile"] = peer.Path });
        });
        Assert.Equal(("first", "peer-1"), (node.Node.AdminToken, regions.Token));

        admin.Swap("second");
        peer.Swap("peer-2");
        webhook.Swap(Signing(32));
        certificate.Swap(TestCertificate.Pem(days: 90));

        var expected = ("second", "peer-2", WebhookSecret.Parse(Signing(32)).Sign("id", 0, []));
        await Eventually.IsTrueAsync(() => (node.Node.AdminToken, regions.Token, webhooks.Secret!.Sign("id", 0, [])) == expected, "the new secrets are in force");
        using var old = await node.SendAsync(HttpMethod.Get, "/v1/rules", headers: ("Authorization", "Bearer first"));
        Assert.False(old.IsSuccessStatusCode);
        node.Client.DefaultRequestHeaders.Authorization = new("Bearer", "second");
        await Eventually.IsTrueAsync(async () => await MetricAsync(node, "throttle_certificate_remaining_seconds") > 89 * 86_400, "the certificate is renewed");
    }

    [Theory]
    [InlineData(null, null, "cannot be used")]
    [InlineData(" \n", null, "is empty")]
    [InlineData("hidden\nhidden", null, "one line")]
    [InlineData("hidden hidden", null, "without spaces")]
    [InlineData("hidden", "hidden", "both given")]
    public void SecretFile_Faulty_IsReportedWithoutItsContent(string? content, string? value, string fault)
    {
        using var folder = new TempFolder();
        var settings = new Dictionary<string, string?> { ["Regions:TokenFile"] = content is null ? folder.PathOf("none") : folder.Write("token", content), ["Regions:Token"] = value };

        var faults = string.Join(' ', Assert.Throws<ServerStartException>(() => TestNode.NewServer().Bind(folder.Root, settings)).Faults);

        Assert.Contains(fault, faults, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", faults, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("rules: [", "{},", "]")]
    [InlineData("rules:\n", "- a\n", "")]
    [InlineData("rules: [[", "[],", "]]")]
    [InlineData("other: {", "a,", "}")]
    public void Read_MillionsOfEmptyValues_StopsEarly(string start, string item, string end)
    {
        var text = $"version: 1\n{start}{string.Concat(Enumerable.Repeat(item, 4_000_000))}{end}";
        var before = GC.GetAllocatedBytesForCurrentThread();

        var faults = Assert.Throws<InvalidRulesException>(() => RuleFileReader.Read(text)).Faults;

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 200_000_000);
        Assert.InRange(faults.Count, 1, 5);
    }

    private static async Task<double> MetricAsync(TestNode node, string name) => double.Parse(
        Regex.Match(await node.Client.GetStringAsync("/metrics"), $@"^{name}(?:{{.*}})? (\S+)", RegexOptions.Multiline).Groups[1].Value, CultureInfo.InvariantCulture);
}
