using System.Text;

namespace Throttle.Tests.Server.Envoy;

[Trait("Category", "Exhaustive")]
public sealed class EnvoyFuzzTests
{
    private const int Seed = 20260505;

    private static readonly string[] Seeds =
    [
        """{"domain":"rl","descriptors":[{"entries":[{"key":"foo","value":"x"},{"key":"bar","value":"banned"}]}],"hitsAddend":3}""",
        """{"domain":"rl","descriptors":[{"entries":[{"key":"unspec","value":"\ud83d\ude00"}],"hitsAddend":"0"},{"entries":[{"key":"qux"}]}]}""",
        """{"domain":"rl","descriptors":[{"entries":[{"key":"any","value":"v"}],"limit":{"requestsPerUnit":10,"unit":"MINUTE"},"hits_addend":1e0}]}""",
        """{"domain":"rl","descriptors":[{"entries":[{"key":"any","value":"v"}],"limit":{"requests_per_unit":"4294967295","unit":7}}],"hits_addend":4294967295}""",
        """{"domain":"mongo_cps","descriptors":[{"entries":[{"key":"database","value":"users"}]},{"entries":[{"key":"database","value":"default"}],"hitsAddend":18446744073709551615}]}""",
    ];

    private static readonly byte[][] Bytes = Array.ConvertAll(Seeds, Encoding.UTF8.GetBytes);

    private static readonly string[] Pieces =
    [
        "\"", "{", "}", "[", "]", ",", ":", "\\", "\\u", "\\ud800", "null", "true", "-", "-1", "1e999", "1e-999", "0.5", "\"1.0\"", "\"\"",
        "4294967296", "18446744073709551616", "\"hitsAddend\":", "\"hits_addend\":", "\"limit\":{", "\"unit\":", "\"UNKNOWN\"", "\"YEAR\"",
        "\"descriptors\":[", "\"entries\":[", "\"key\":", "\"value\":", "\"domain\":", "\0", "\n", "\uFEFF", "ü", "NaN", "//", "/*", "*",
    ];

    [Fact]
    public async Task Post_MutatedBodies_NeverFailsOrHangs()
    {
        await using var node = await EnvoyTestNode.StartAsync(EnvoyConfigs.FilesOf("Example"));
        var mutator = new Mutator(new Random(Seed), Pieces);
        for (var i = 0; i < 4_000; i++)
        {
            var body = mutator.Next(Bytes);
            using var response = await node.Node.Client.PostAsync("/json", new ByteArrayContent(body));
            if ((int)response.StatusCode is not (200 or 429 or 400))
            {
                Assert.Fail($"Seed {Seed}, body {i}: {response.StatusCode} for {Convert.ToBase64String(body)}: {await response.Content.ReadAsStringAsync()}");
            }
        }

        Assert.Equal(200, (await node.AskAsync(EnvoyTestNode.BodyOf("rl: qux=still-here"))).Status);
    }
}
