using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Client;
using Throttle.Client.Rules;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Interfaces;
using Throttle.Server;
using Throttle.Tests.Cluster.Silo;

namespace Throttle.Tests.Cluster.Rules;

/// <summary>An Orleans client edits the rules of a server with a data folder and a rule file.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ClientEditTests : IAsyncLifetime
{
    private const string Author = "client";
    private readonly TempFolder _folder = new();
    private readonly int _port = FreePorts.Take();
    private readonly Hooks _hooks = new();
    private IHost? _client;
    private Task _edit = Task.CompletedTask;

    public Task InitializeAsync()
    {
        _folder.Write("rules.yaml", "version: 1\nrules:\n  - { id: old, limit: { algorithm: sliding-log, limit: 5, window: 1m } }\n");
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        await (_client?.StopAsync() ?? Task.CompletedTask);
        _client?.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Edit_DuringTheStart_OutlastsARestart()
    {
        _hooks.AtStart = async services =>
        {
            await SendEditAsync();

            // Edits run one after another, so this one ends after any that has begun.
            await services.GetRequiredService<IGrainFactory>().GetRules().ReplaceAsync([], expectedVersion: -1, "test", null);
        };

        await using (var server = await StartAsync(_hooks))
        {
            await _edit;
            await server.StopAsync();
        }

        Assert.Equal("new", await ReadRuleAfterRestartAsync());
    }

    [Fact]
    public async Task Edit_WhenItIsAnswered_IsInTheFile()
    {
        string? atAnswer = null;
        _hooks.BeforeAnswer = () => atAnswer = File.ReadAllText(_folder.PathOf("rules.yaml"));
        await using var server = await StartAsync(_hooks);

        await SendEditAsync();
        await _edit;

        Assert.Contains("id: new", atAnswer, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("old", "new")]
    [InlineData("edited", "edited")]
    public async Task Edit_ThatMissesTheFile_LastsUntilTheFileIsEdited(string inFile, string inForce)
    {
        var path = _folder.PathOf("rules.yaml");
        var text = await File.ReadAllTextAsync(path);
        await using (var server = await StartAsync(_hooks))
        {
            // Not even root can replace a folder by a file.
            File.Delete(path);
            Directory.CreateDirectory(path);
            await SendEditAsync();
            await _edit;
            await server.StopAsync();
        }

        Directory.Delete(path);
        await File.WriteAllTextAsync(path, text.Replace("old", inFile, StringComparison.Ordinal));

        Assert.Equal(inForce, await ReadRuleAfterRestartAsync());
        Assert.Contains($"id: {inForce}", await File.ReadAllTextAsync(path), StringComparison.Ordinal);
        await File.WriteAllTextAsync(path, text);
        Assert.Equal("old", await ReadRuleAfterRestartAsync());
    }

    [Fact]
    public async Task Edit_DuringTheStop_IsRefused()
    {
        var stopping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _hooks.BeforeEdit = stopping.Task;
        _hooks.AtStop = async services =>
        {
            await services.GetRequiredService<ClusterRules>().StopAsync();
            await Eventually.IsTrueAsync(() => services.GetRequiredService<SiloLife>().Draining.IsCancellationRequested, "the drain");
            stopping.SetResult();
            await Task.WhenAny(_edit);
        };

        await using (var server = await StartAsync(_hooks))
        {
            await SendEditAsync();
            await server.StopAsync();
        }

        await Assert.ThrowsAsync<SiloUnavailableException>(() => _edit);
        Assert.Equal("old", await ReadRuleAfterRestartAsync());
    }

    private async Task SendEditAsync()
    {
        _client = new HostBuilder().UseOrleansClient(client => client.UseLocalhostClustering(_port, "throttle", "throttle")).Build();
        await _client.StartAsync();
        var rule = RuleWire.From(LimitBy.SlidingLog("new", 9, "1m", "user"));
        _edit = _client.Services.GetRequiredService<IGrainFactory>().GetRules().ReplaceAsync([rule], null, Author, null).AsTask();
        await _hooks.Arrived.Task.WaitAsync(Patience.OfTest);
    }

    private async Task<string> ReadRuleAfterRestartAsync()
    {
        await using var server = await StartAsync(new());
        return Assert.Single(server.Rules.Current.Rules).Id;
    }

    private Task<ThrottleServer> StartAsync(Hooks hooks) => SiloServer.StartAsync(
        [("Cluster:Data", _folder.Root), ("Rules", _folder.PathOf("rules.yaml")), ("Cluster:GatewayPort", $"{_port}")],
        addServices: hooks.AddTo);

    private sealed class Hooks : IIncomingGrainCallFilter, ILifecycleParticipant<ISiloLifecycle>
    {
        private IServiceProvider _services = null!;

        public Func<IServiceProvider, Task> AtStart { get; set; } = _ => Task.CompletedTask;

        public Func<IServiceProvider, Task> AtStop { get; set; } = _ => Task.CompletedTask;

        public Task BeforeEdit { get; set; } = Task.CompletedTask;

        public Action BeforeAnswer { get; set; } = () => { };

        public TaskCompletionSource Arrived { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void AddTo(IServiceCollection services)
        {
            services.AddSingleton<IIncomingGrainCallFilter>(this);
            services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider =>
            {
                _services = provider;
                return this;
            });
        }

        public void Participate(ISiloLifecycle lifecycle)
        {
            lifecycle.Subscribe("start", ServiceLifecycleStage.Last, token => Task.Run(() => AtStart(_services), token));
            lifecycle.Subscribe("stop", ServiceLifecycleStage.Active, _ => Task.CompletedTask, _ => AtStop(_services));
        }

        public async Task Invoke(IIncomingGrainCallContext context)
        {
            if (context.MethodName == nameof(IRuleGrain.ReplaceAsync) && context.Request.GetArgument(2) is Author)
            {
                Arrived.SetResult();
                await BeforeEdit;
                await context.Invoke();
                BeforeAnswer();
                return;
            }

            await context.Invoke();
        }
    }
}
