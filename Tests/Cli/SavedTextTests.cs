using System.IO.Compression;
using System.Net;
using System.Text;
using Throttle.Core.Certificates;
using Throttle.Core.Rules;
using Throttle.Server;
using Throttle.Server.Access;
using Throttle.Server.Envoy;
using Throttle.Server.Hosting;
using Throttle.Server.Local;
using Throttle.Server.Regions;
using Throttle.Server.RuleFiles;
using Throttle.Server.Webhooks;

namespace Throttle.Tests.Cli;

/// <summary>Every command and setting that reads a user's text file, against every encoding.</summary>
[Trait("Category", "Exhaustive")]
public sealed class SavedTextTests : IDisposable
{
    private const string Name = "Müller";
    private const string NoRules = "version: 1\nrules: []\n";
    private const string Rules = $"version: 1\r\nrules: [{{ id: r, match: {{ customer: {Name} }}, limit: {{ algorithm: block }} }}]\r\n";
    private const string JsonRules = $$$"""
        {"version": 1,
        "rules": [{"id": "r", "match": {"customer": "{{{Name}}}"}, "limit": {"algorithm": "block"}}]}
        """;

    private const string Envoy = $"domain: d\ndescriptors: [{{ key: customer, value: {Name}, rate_limit: {{ unit: day, requests_per_unit: 5 }} }}]\n";
    private const string Secret = "whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

    private static readonly Dictionary<string, Encoding> Encodings = new()
    {
        ["UTF-8"] = new UTF8Encoding(false),
        ["UTF-8 with a mark"] = new UTF8Encoding(true),
        ["UTF-16LE"] = Encoding.Unicode,
        ["UTF-16BE"] = Encoding.BigEndianUnicode,
        ["UTF-32LE"] = Encoding.UTF32,
        ["UTF-32BE"] = new UTF32Encoding(bigEndian: true, byteOrderMark: true),
    };

    /// <summary>A file, a text that shows that it was read rightly, and the code that reads the file and returns its result or its error.</summary>
    private static readonly Dictionary<string, (string Text, string Expected, Func<string, Task<string>> Read)> Readers = new()
    {
        ["rules validate"] = (Rules, "1 rule", path => RunAsync("rules", "validate", path)),
        ["rules diff"] = (Rules, Name, path => RunAsync("rules", "diff", Beside(path, Rules.Replace(Name, "a", StringComparison.Ordinal)), path)),
        ["rules apply"] = (Rules, Name, path => EditAsync(path, server => RunAsync("rules", "apply", path, "--server", server))),
        ["rules import"] = (Envoy, Name, path => RunAsync("rules", "import", "--envoy", path)),
        ["check --rules"] = (Rules, "\"allowed\":false", path => RunAsync("check", "--rules", path, $"customer={Name}", "--json")),
        ["check --rules -"] = (Rules, "\"allowed\":false", path => PipeAsync(path, "check", "--rules", "-", $"customer={Name}", "--json")),
        ["replay --rules"] = (Rules, "1 refused", path => RunAsync("replay", "--rules", path, Beside(path, $"time,customer\n1,{Name}"))),
        ["tokens list"] = (Tokens(), "billing", path => RunAsync("tokens", "list", "--file", path)),
        ["--token-file"] = ($"\r\n{TestNode.Token}\r\n", Name, ShowRulesAsync),
        ["export --redis-file"] = ("\r\nhost,unheard=1\r\n", "connection string", path => RunAsync("export", "-", "--redis-file", path)),
        ["export --postgres-file"] = ("\r\nunheard=1\r\n", "connection string", path => RunAsync("export", "-", "--postgres-file", path)),
        ["serve --rules"] = (Rules, Name, path => ServeAsync(server => server.Options.Rules = path, RulesOf)),
        ["serve --envoy-config"] = (Envoy, "started", path => ServeAsync(server => server.Get<EnvoyOptions>().Config = path, _ => "started")),
        ["serve --tokens"] = (Tokens(), "started", path => ServeAsync(server => server.Options.Tokens = path, _ => "started")),
        ["serve --admin-token-file"] = ("\r\nabc\r\n", "abc", path => ServeAsync(server => server.Options.AdminTokenFile = path, node => node.AdminToken!)),
        ["serve --webhook-secret-file"] = ($"\r\n{Secret}\r\n", WebhookSecret.Parse(Secret).Sign("1", 0, []), SignAsync),
        ["serve --webhook-credentials-file"] =
            ("\r\nhttps://a.example X-Key: 1\r\n", "started", path => ServeAsync(s => s.Webhooks.CredentialsFile = path, _ => "started")),
        ["serve --peer-token-file"] = ("\r\nabc\r\n", "abc", path => BindAsync(path, "Regions:TokenFile", server => server.Get<RegionOptions>().Token)),
        ["appsettings.json"] = ($"{{\n\"Rules\": \"{Name}\" }}", Name, path => BindAsync(path, null, server => server.Options.Rules)),
        ["RuleFile"] = (Rules, Name, OpenAsync),
        ["RuleFile, watched"] = (Rules, Name, WatchAsync),
        ["PUT /v1/rules, YAML"] = (Rules, Name, path => EditAsync(path, server => PutAsync(server, path))),
        ["PUT /v1/rules, JSON"] = (JsonRules, Name, path => EditAsync(path, server => PutAsync(server, path))),
        ["POST /v1/what-if"] = (Rules, "\"after\":{\"allowed\":0,\"refused\":1}", path => CompareAsync(Beside(path, $"time,customer\n1,{Name}"), path)),
    };

    /// <summary>The readers that get no path, or whose caller has it.</summary>
    private static readonly HashSet<string> Nameless =
        ["check --rules -", "RuleFile", "RuleFile, watched", "PUT /v1/rules, YAML", "PUT /v1/rules, JSON", "POST /v1/what-if"];

    private readonly TempFolder _folder = new();

    public static TheoryData<string> AllEncodings => [.. Encodings.Keys];

    public static TheoryData<string> AllReaders => [.. Readers.Keys];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(AllReaders))]
    public async Task File_InEachEncoding_IsReadAlike(string reader)
    {
        var (text, expected, read) = Readers[reader];
        foreach (var encoding in Encodings.Keys)
        {
            var result = await read(Save(text, encoding));

            Assert.True(result.Contains(expected, StringComparison.Ordinal), $"{encoding}: {result}");
        }
    }

    [Theory]
    [MemberData(nameof(AllReaders))]
    public async Task File_WithInvalidBytes_IsRefusedWithItsLineAndTheFix(string reader)
    {
        var (text, _, read) = Readers[reader];
        var second = text.IndexOf('\n', StringComparison.Ordinal) + 1;
        (string Encoding, byte[] Bytes)[] files =
        [
            ("UTF-8", Encoding.Latin1.GetBytes(text.Insert(second, "ü"))),
            ("UTF-16", [0xFF, 0xFE, .. Encoding.Unicode.GetBytes(text[..second]), 0x00, 0xD8, .. Encoding.Unicode.GetBytes(text[second..])]),
        ];
        foreach (var (encoding, bytes) in files)
        {
            var result = await read(Save(bytes));

            Assert.Matches("(line |:)2: ", result);
            ApprovedMessages.Expect(encoding, result[result.IndexOf("The text", StringComparison.Ordinal)..].Split('.')[0]);
            Assert.True(Nameless.Contains(reader) || result.Contains(ServerConfiguration.FileName, StringComparison.Ordinal), $"No file is named: {result}");
        }
    }

    [Theory]
    [MemberData(nameof(AllEncodings))]
    public async Task Log_InEachEncoding_IsReplayedAndCompared(string encoding)
    {
        var (log, rules) = (Save($"time,customer\r\n1,{Name}\r\n2,Möller\r\n", encoding), _folder.Write("rules.yaml", Rules));

        Assert.Contains("1 allowed, 1 refused", await RunAsync("replay", "--rules", rules, log), StringComparison.Ordinal);
        Assert.Contains("1 allowed, 1 refused", await PipeAsync(Pack(log), "replay", "--rules", rules, "-"), StringComparison.Ordinal);
        Assert.Contains("\"after\":{\"allowed\":1,\"refused\":1}", await CompareAsync(log, rules), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("192.0.2.1 - NAME [17/May/2015:10:05:03 +0000] \"GET / HTTP/1.1\" 200 5", "ü", "ö")]
    [InlineData("192.0.2.1 - NAME [17/May/2015:10:05:03 +0000] \"GET / HTTP/1.1\" 200 5", "\\xFC", "\\xF6")]
    [InlineData("0a1b files [01/Mar/2026:08:00:00 +0000] 192.0.2.1 NAME 7F REST.GET.OBJECT a \"GET /a HTTP/1.1\" 200 - 1 1 7 - \"-\" \"-\"", "ü", "ö")]
    public async Task Log_WithStrayBytes_KeepsClientsApart(string line, string first, string second)
    {
        var rules = _folder.Write("rules.yaml", "version: 1\nrules: [{ id: r, key: user, limit: { algorithm: sliding-log, limit: 1, window: 1m } }]");
        var lines = new[] { first, second, first }.Select(letter => line.Replace("NAME", $"M{letter}ller", StringComparison.Ordinal));

        var report = await RunAsync("replay", "--rules", rules, Save(Encoding.Latin1.GetBytes(string.Join('\n', lines))));

        Assert.Matches($"(?s)2 allowed, 1 refused.*{Name} +r +1", report);
        Assert.Equal(first == "ü", report.Contains("3 with bytes", StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(AllEncodings))]
    public async Task Export_InEachEncoding_IsImported(string encoding)
    {
        var saved = Save(await ExportAsync(), encoding);

        Assert.Contains("37", await RunAsync("import", saved, "--data", _folder.PathOf("target")), StringComparison.Ordinal);
        Assert.Contains("37", await RunAsync("import", Pack(saved), "--data", _folder.PathOf("target")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Export_WithInvalidBytes_IsRefusedWithItsLineAndTheFix()
    {
        var lines = (await ExportAsync()).Split('\n');
        lines[1] = lines[1].Replace("\"key\":\"", "\"key\":\"ü", StringComparison.Ordinal);
        var saved = Save(Encoding.Latin1.GetBytes(string.Join('\n', lines)));

        var error = await RunAsync("import", saved, "--data", _folder.PathOf("target"));

        ApprovedMessages.Expect("export", error.Replace(saved, "FILE", StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(AllEncodings))]
    public void Certificate_InEachEncoding_IsRead(string encoding)
    {
        var path = Save(TestCertificate.Pem(days: 30), encoding);

        Assert.Equal("CN=localhost", new CertificateFiles(path, authorities: path).Current.Context.TargetCertificate.Subject);
    }

    [Fact]
    public async Task Comment_WithInvalidBytes_DoesNoHarmToCertificatesAndSettings()
    {
        var certificate = new CertificateFiles(Save(Encoding.Latin1.GetBytes($"friendlyName: {Name}\n{TestCertificate.Pem(days: 30)}")));
        var settings = Save(Encoding.Latin1.GetBytes($"// {Name}\n{{ \"Rules\": \"a.yaml\" }}"));

        Assert.Equal("CN=localhost", certificate.Current.Context.TargetCertificate.Subject);
        Assert.Equal("a.yaml", await BindAsync(settings, null, server => server.Options.Rules));
    }

    [Theory]
    [MemberData(nameof(AllEncodings))]
    public async Task RuleFile_EditedByTheServer_KeepsItsEncodingAndComments(string encoding)
    {
        var path = Save($"# {Name}\nversion: 1\nrules:\n  - {{ id: a, limit: {{ algorithm: block }} }}\n", encoding);
        await using var file = await RuleFile.OpenAsync(path, new() { IsWatched = false });

        await file.ReplaceAsync([.. file.Current.Rules, LimitBy.Unlimited("b")]);

        byte[] start = [.. Encodings[encoding].GetPreamble(), .. Encodings[encoding].GetBytes($"# {Name}\n")];
        Assert.Equal(start, (await File.ReadAllBytesAsync(path))[..start.Length]);
        Assert.Contains("id: b", await OpenAsync(path), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(AllEncodings))]
    public async Task Overrides_SavedInEachEncoding_AreReadAndContinued(string encoding)
    {
        Assert.Equal([Name], await AddOverrideAsync(Name));
        File.Move(Save(await File.ReadAllTextAsync(_folder.PathOf("rules.yaml.overrides")), encoding), _folder.PathOf("rules.yaml.overrides"), overwrite: true);

        Assert.Equal([Name, "b"], await AddOverrideAsync("b"));
        Assert.Equal([Name, "b", "c"], await AddOverrideAsync("c"));
    }

    [Fact]
    public async Task Overrides_WithInvalidBytes_AreReadUpToThatLine()
    {
        await AddOverrideAsync("a");
        await AddOverrideAsync(Name);
        var path = _folder.PathOf("rules.yaml.overrides");
        await File.WriteAllTextAsync(path, await File.ReadAllTextAsync(path), Encoding.Latin1);

        Assert.Equal(["a", "b"], await AddOverrideAsync("b"));
    }

    private static string Tokens() => $$"""
        { "tokens":
        [{ "name": "billing", "scopes": "ask", "hash": "{{AccessToken.HashOf("x")}}" }] }
        """;

    private static string RulesOf(ThrottleServer node) => RuleFileWriter.Write(node.Rules.Current.Rules);

    private static string Beside(string path, string text)
    {
        var other = Path.Combine(Path.GetDirectoryName(path)!, Path.GetRandomFileName());
        File.WriteAllText(other, text);
        return other;
    }

    private static string Pack(string path)
    {
        using var packed = new GZipStream(File.Create($"{path}.gz"), CompressionLevel.Fastest);
        packed.Write(File.ReadAllBytes(path));
        return $"{path}.gz";
    }

    private static async Task<string> RunAsync(params string[] arguments)
    {
        var run = await CommandRun.RunAsync(arguments);
        return run.Output + run.Error;
    }

    private static async Task<string> PipeAsync(string path, params string[] arguments)
    {
        var run = await CommandRun.RunAsync(await File.ReadAllBytesAsync(path), TimeProvider.System, arguments);
        return run.Output + run.Error;
    }

    private static async Task<string> ResultOfAsync(Func<Task<string>> read)
    {
        try
        {
            return await read();
        }
        catch (Exception e) when (e is ServerStartException or InvalidRulesException)
        {
            return e.Message;
        }
    }

    private static Task<string> ServeAsync(Action<ServerBuilder> configure, Func<ThrottleServer, string> result) => ResultOfAsync(async () =>
    {
        await using var node = await TestNode.StartAsync(null, configure: configure);
        return result(node);
    });

    private static Task<string> SignAsync(string path)
    {
        WebhookOptions? options = null;
        return ServeAsync(server => (options = server.Webhooks).SecretFile = path, _ => options!.Secret!.Sign("1", 0, []));
    }

    /// <summary>Binds a setting to the file. Without a setting, the file is that of the settings.</summary>
    private static Task<string> BindAsync(string path, string? setting, Func<ServerBuilder, string?> result) => ResultOfAsync(() =>
    {
        var server = new ServerBuilder(new LocalEngine());
        var folder = Path.GetDirectoryName(path)!;
        var region = new Dictionary<string, string?> { ["Regions:Name"] = "here", ["Regions:Peers"] = "http://127.0.0.1:1", [setting ?? ""] = path };
        server.Bind(setting is null ? folder : Path.Combine(folder, "empty"), setting is null ? [] : region);
        return Task.FromResult(result(server) ?? "");
    });

    private static Task<string> OpenAsync(string path) => ResultOfAsync(async () =>
    {
        await using var file = await RuleFile.OpenAsync(path, new() { IsWatched = false });
        return RuleFileWriter.Write(file.Current.Rules);
    });

    private static async Task<string> WatchAsync(string path)
    {
        var watched = Beside(path, NoRules);
        await using var file = await RuleFile.OpenAsync(watched, new() { IsWatched = false });
        File.Copy(path, watched, overwrite: true);
        await file.CheckAsync();
        return file.LastError?.Message ?? RuleFileWriter.Write(file.Current.Rules);
    }

    private static async Task<string> EditAsync(string path, Func<string, Task<string>> edit)
    {
        await using var node = await TestNode.StartAsync(Beside(path, NoRules));
        var said = await edit(node.Addresses[0]);
        return node.Rules.Current.Rules.Length == 0 ? said : RulesOf(node);
    }

    private static async Task<string> ShowRulesAsync(string tokenFile)
    {
        await using var node = await TestNode.StartAsync(Beside(tokenFile, Rules), TestNode.Token);
        return await RunAsync("rules", "show", "--server", node.Addresses[0], "--token-file", tokenFile);
    }

    private static async Task<string> PutAsync(string server, string path)
    {
        using var http = new HttpClient();
        using var body = new ByteArrayContent(await File.ReadAllBytesAsync(path));
        using var answer = await http.PutAsync(new Uri($"{server}/v1/rules"), body);
        return await answer.Content.ReadAsStringAsync();
    }

    private static async Task<string> CompareAsync(string log, string rules)
    {
        await using var node = await TestNode.StartAsync(Beside(log, NoRules));
        using var http = new HttpClient();
        using var form = new MultipartFormDataContent
        {
            { new ByteArrayContent(await File.ReadAllBytesAsync(log)), "log", "log" },
            { new ByteArrayContent(await File.ReadAllBytesAsync(rules)), "rules", "rules" },
        };
        using var answer = await http.PostAsync(new Uri($"{node.Addresses[0]}/v1/what-if"), form);
        Assert.NotEqual(HttpStatusCode.InternalServerError, answer.StatusCode);
        return await answer.Content.ReadAsStringAsync();
    }

    /// <summary>Starts a server, adds an override, and returns the keys of all overrides.</summary>
    private async Task<string[]> AddOverrideAsync(string key)
    {
        await using var node = await TestNode.StartAsync(_folder.Write("rules.yaml", "version: 1\nrules: [{ id: r, key: user, limit: { algorithm: block } }]"));
        await node.Rules.SetOverrideAsync(new("r", key, LimitBy.Unlimited("any").Limit, EditNote.Program));
        return [.. node.Rules.Overrides.All().Select(one => one.Key).Order(StringComparer.Ordinal)];
    }

    private async Task<string> ExportAsync()
    {
        File.Copy(Path.Combine(Repository.Root, "Tests/Cluster/Releases/Fixtures/0.1.0/DataFolder/throttle.db"), _folder.PathOf("throttle.db"));
        await RunAsync("export", _folder.PathOf("export"), "--data", _folder.Root);
        return await File.ReadAllTextAsync(_folder.PathOf("export"));
    }

    private string Save(string text, string encoding) => Save([.. Encodings[encoding].GetPreamble(), .. Encodings[encoding].GetBytes(text)]);

    /// <summary>Only the file of the settings needs a certain name, so every file gets that name.</summary>
    private string Save(byte[] bytes)
    {
        File.WriteAllBytes(_folder.PathOf(ServerConfiguration.FileName), bytes);
        return _folder.PathOf(ServerConfiguration.FileName);
    }
}
