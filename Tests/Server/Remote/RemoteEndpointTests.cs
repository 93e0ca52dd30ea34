using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Rewrite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.FileProviders;
using Throttle.Server.Access;
using Throttle.Server.Grpc;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Tests.Server.Remote;

/// <summary>An application describes its endpoints, and the server compares them with its rules.</summary>
public sealed class RemoteEndpointTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: sign-up, match: { method: POST, path: /signup }, limit: &two { algorithm: sliding-log, limit: 2, window: 1d } }
          - { id: home, match: { path: [/base/Index, /hidden] }, limit: *two }
          - { id: posts, match: { path: /other }, limit: *two }
        """;

    [Fact]
    public async Task Page_ThatNamesARuleForPost_LimitsOnlyItsPost()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        await using var site = new PageSite(AddressOf(node));
        await site.StartAsync();

        Assert.Equal(5, await site.CountRunsAsync("GET", "/signup"));
        Assert.Equal(2, await site.CountRunsAsync("POST", "/signup"));
        Assert.Equal(5, await site.CountRunsAsync("HEAD", "/signup"));
    }

    [Fact]
    public async Task Rule_ForOnePathOfAPage_IsNamedWithoutItsPatterns()
    {
        using var folder = new TempFolder();
        var secret = AccessToken.Create();
        await using var node = await StartAsync(folder, new("app", AccessScopes.Ask, AccessToken.HashOf(secret)));
        await using var link = new FaultyLink(RemoteHarness.AddressOf(node.Node));
        await using var site = new PageSite($"Endpoint={link.Address};Token={secret}");

        await site.StartAsync();

        await site.WaitForWarningAsync("The rule 'home' covers the endpoint '/Index' only in part: it matches '/Index', but not '/'");
        Assert.False(link.HasCarried("hidden"));
    }

    [Fact]
    public async Task Rule_ForAValueThatAFormReplaces_IsNamedByTheServer()
    {
        const string ByOrder = $$"""
            {{Rules}}
              - { id: pay, match: { path: "/pay/{id}" }, key: [id], limit: *two }
            """;
        var action = new ActionDescriptor { Parameters = [new() { Name = "order", ParameterType = typeof(int) }] };
        await using var node = await TestNode.StartAsync(ByOrder, GrpcCaller.Listen);
        await using var site = new PageSite(AddressOf(node), app => app.MapPost("/pay/{order}", () => "paid").WithMetadata(action));

        await site.StartAsync();

        await site.WaitForWarningAsync("The rule 'pay' depends on a value in '/pay/{order}'");
    }

    [Theory]
    [InlineData("/old", "Middleware changes the paths of some requests")]
    [InlineData("/price.txt", "Static files are served before UseThrottle")]
    [InlineData("/new/9.90", "Clients spell a value of '/new/{price:decimal?}' unlike keys")]
    [InlineData("/early", "No rule counts the branches that come before UseThrottle: /early")]
    public async Task Path_ThatMayAvoidARuleOfTheServer_GetsOneLineAndNoWarning(string path, string line)
    {
        using var folder = new TempFolder();
        folder.Write("price.txt", "7");
        using var files = new PhysicalFileProvider(folder.Root);
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        await using var site = new PageSite(AddressOf(node), app => app.MapGet("/new/{price:decimal?}", () => "in"), app => app
            .UseRewriter(new RewriteOptions().AddRewrite("^old$", "new", skipRemainingRules: true))
            .UseStaticFiles(new StaticFileOptions { FileProvider = files })
            .Map("/early", branch => branch.Run(_ => Task.CompletedTask)));
        await site.StartAsync();
        await site.WaitForComparisonAsync();

        await site.CountRunsAsync("GET", path);

        Assert.Single(site.Lines, logged => logged.Contains(line, StringComparison.Ordinal));
        Assert.Empty(site.Warnings);
    }

    [Fact]
    public async Task Token_ForSomeRules_LearnsNothingOfTheOthers()
    {
        using var folder = new TempFolder();
        var secret = AccessToken.Create();
        await using var node = await StartAsync(folder, new("app", AccessScopes.Ask, AccessToken.HashOf(secret)) { Rules = ["sign-up"] });
        await using var link = new FaultyLink(RemoteHarness.AddressOf(node.Node));
        await using var site = new PageSite($"Endpoint={link.Address};Token={secret}");
        await site.StartAsync();

        Assert.Equal(2, await site.CountRunsAsync("POST", "/signup"));
        Assert.Equal(5, await site.CountRunsAsync("GET", "/signup"));
        Assert.False(link.HasCarried("'home'"));
    }

    [Fact]
    public async Task Rules_AfterAnEdit_AreComparedAgainAndEachWarningComesOnce()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        await using var site = new PageSite(AddressOf(node));
        await site.StartAsync();
        await site.WaitForWarningAsync("'home'");
        var rules = node.Node.Rules.Current.Rules;
        var forAnyMethod = rules[0] with { Match = [new("path", "/signup")] };
        var forRoot = rules[2] with { Match = [new("path", "/")] };

        await node.Node.Rules.ReplaceAsync([forAnyMethod, rules[1], forRoot]);
        await site.CountRunsAsync("GET", "/index");

        await site.WaitForWarningAsync("'posts'");
        Assert.Equal(2, await site.CountRunsAsync("GET", "/signup"));
        Assert.Equal(2, site.Warnings.Count);
    }

    [Fact]
    public async Task Rules_OfTheNextServer_AreComparedAlthoughTheirVersionIsTheSame()
    {
        await using var first = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        await using var second = await TestNode.StartAsync(Rules.Replace("/other", "/", StringComparison.Ordinal), GrpcCaller.Listen);
        await using var link = new FaultyLink(RemoteHarness.AddressOf(first.Node));
        await using var site = new PageSite($"{link.Address},{AddressOf(second)}");
        await site.StartAsync();
        await site.WaitForWarningAsync("'home'");

        await link.CutAsync();
        await site.CountRunsAsync("GET", "/index");

        await site.WaitForWarningAsync("'posts'");
    }

    [Fact]
    public async Task Server_ThatIsDownAtTheStart_FailsNoRequestAndIsAskedLater()
    {
        var address = new IPEndPoint(IPAddress.Loopback, FreePorts.Take());
        await using var site = new PageSite($"http://{address}");
        await site.StartAsync();
        Assert.Equal(5, await site.CountRunsAsync("GET", "/signup"));

        await using var node = await TestNode.StartAsync(Rules, server => server.Get<GrpcOptions>().EndPoint = address);

        await site.WaitForWarningAsync("'home'");
        Assert.Equal(2, await site.CountRunsAsync("POST", "/signup"));
        Assert.Equal(5, await site.CountRunsAsync("GET", "/signup"));
    }

    [Fact]
    public async Task Application_WithOnePathForEachHandler_DescribesNoHandler()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        await using var link = new FaultyLink(RemoteHarness.AddressOf(node.Node));
        await using var site = new PageSite(link.Address, app => app.MapGet("/single-path", () => "in"));

        await site.StartAsync();
        await site.WaitForComparisonAsync();

        Assert.True(link.HasCarried("CompareEndpoints"));
        Assert.False(link.HasCarried("single-path"));
    }

    [Fact]
    public async Task Server_WithoutTheMethod_DrawsNoWarning()
    {
        await using var node = await TestNode.StartAsync(
            Rules, GrpcCaller.Listen, services => services.AddSingleton<IStartupFilter, OldServer>());
        await using var site = new PageSite(AddressOf(node));
        await site.StartAsync();

        Assert.Equal(2, await site.CountRunsAsync("GET", "/signup"));
        Assert.Empty(site.Warnings);
    }

    [Fact]
    public async Task Handlers_BeyondTheLimit_DrawAWarningAndLeaveThePagesAlone()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        await using var site = new PageSite(AddressOf(node), app =>
        {
            app.MapRazorPages();
            app.MapGet("/long/{id?}", () => "in").WithDisplayName(new string('x', 1_001));
        });
        await site.StartAsync();

        Assert.Equal(5, await site.CountRunsAsync("GET", "/signup"));
        Assert.Contains("1001 characters long", Assert.Single(site.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(10_000, 0, 2_000, 7, null)]
    [InlineData(10_001, 0, 0, 0, "handlers")]
    [InlineData(5_000, 1, 0, 0, null)]
    [InlineData(5_001, 1, 0, 0, "handlers")]
    [InlineData(0, 33, 0, 0, "path_bases")]
    [InlineData(0, 0, 2_001, 0, "pages")]
    [InlineData(0, 0, 0, 8, "ignored_spelling")]
    public async Task Description_AroundItsLimits_IsRefusedByItsField(int paths, int bases, int named, uint ignored, string? field)
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        using var caller = new GrpcCaller(node.Node);
        var request = new Wire.CompareEndpointsRequest
        {
            Handlers = { new Wire.Handler { Paths = { Enumerable.Repeat(new Wire.HandlerPath(), paths) } } },
            Pages = { new Wire.Page { Rules = { Enumerable.Repeat("unknown", named) } } },
            PathBases = { Enumerable.Repeat("/base", bases) },
            IgnoredSpelling = ignored,
        };

        var thrown = await Record.ExceptionAsync(() =>
            caller.AskAsync<Wire.CompareEndpointsRequest, Wire.CompareEndpointsResponse>("throttle.v1.Throttle/CompareEndpoints", request));

        if (field is null)
        {
            Assert.Null(thrown);
            return;
        }

        var status = Assert.IsType<RpcException>(thrown).Status;
        Assert.Equal(StatusCode.InvalidArgument, status.StatusCode);
        Assert.Contains(field, status.Detail, StringComparison.Ordinal);
    }

    private static string AddressOf(TestNode node) => $"{RemoteHarness.AddressOf(node.Node)}";

    private static async Task<TestNode> StartAsync(TempFolder folder, AccessToken token)
    {
        await new TokenList([token]).WriteAsync(folder.PathOf("tokens.json"), CancellationToken.None);
        return await TestNode.StartAsync(Rules, server =>
        {
            GrpcCaller.Listen(server);
            server.Options.Tokens = folder.PathOf("tokens.json");
            server.Options.AskNeedsToken = true;
        });
    }

    /// <summary>Answers as a server of 0.4.0 does.</summary>
    private sealed class OldServer : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
        {
            app.MapWhen(context => context.Request.Path == "/throttle.v1.Throttle/CompareEndpoints", branch => branch.Run(RefuseAsync));
            next(app);
        };

        private static Task RefuseAsync(HttpContext context)
        {
            context.Response.ContentType = "application/grpc";
            context.Response.Headers["grpc-status"] = $"{(int)StatusCode.Unimplemented}";
            return Task.CompletedTask;
        }
    }
}
