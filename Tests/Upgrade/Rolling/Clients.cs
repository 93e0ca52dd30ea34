using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>The Orleans client and the gRPC clients of the last release. They stay attached for the whole run.</summary>
internal sealed class Clients(IHost host, IEnumerable<Member> silos) : IAsyncDisposable
{
    private readonly Route[] _routes = [new(host.Services.GetRequiredService<IThrottle>(), null), .. silos.Select(silo => new Route(silo.Grpc, silo))];
    private readonly ConcurrentDictionary<(Route Route, bool IsAnswered), int> _calls = new();

    public int RouteCount => _routes.Length;

    public static async Task<Clients> ConnectAsync(Action<IClientBuilder> findSilos, IEnumerable<Member> silos)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(findSilos);
        builder.Services.Configure<ClusterOptions>(cluster =>
        {
            cluster.ClusterId = "throttle";
            cluster.ServiceId = "throttle";
        });
        builder.Services.AddThrottleClient(client => client.Timeout = TimeSpan.FromSeconds(30));
        var host = builder.Build();
        using var patience = new CancellationTokenSource(Wait.Patience);
        await host.StartAsync(patience.Token);
        return new(host, silos);
    }

    /// <returns>Null, or the reason why the request must be repeated.</returns>
    public static async Task<string?> SendAsync(Member silo, HttpMethod method, string path, string body) => await silo.Http.SendAsync(method, path, body) switch
    {
        (HttpStatusCode.OK or HttpStatusCode.Created or HttpStatusCode.Accepted, _) => null,
        var other => other?.ToString() ?? "no answer",
    };

    /// <summary>A service of the Orleans client.</summary>
    public T Get<T>()
        where T : notnull => host.Services.GetRequiredService<T>();

    /// <summary>
    /// Repeats a call until it is answered. The turn chooses the route. A call changes its route only if that silo stops: otherwise two
    /// versions that cannot talk to each other would go unnoticed.
    /// </summary>
    public async Task<T> CallAsync<T>(string call, int turn, Func<Route, ValueTask<T>> send, Func<T, object?> errorOf)
    {
        var answer = default(T)!;
        await Wait.ForAsync(call, async () =>
        {
            var route = Enumerable.Range(turn, RouteCount).Select(i => _routes[i % RouteCount]).First(route => route.IsOpen);
            object? error;
            try
            {
                error = errorOf(answer = await send(route));
            }
            catch (Exception e) when (e is FailureException or WorkQueueException || IsUnknownGrain(e))
            {
                error = e.Message;
            }

            _calls.AddOrUpdate((route, error is null), 1, (_, count) => count + 1);
            return error is null ? null : $"through {route}: {error}";
        });
        return answer;
    }

    public Task CallAsync(string call, int turn, Func<Route, ValueTask<string?>> send) => CallAsync(call, turn, send, error => error);

    public Task<Decision> AcquireAsync(int turn, ThrottleRequest request) =>
        CallAsync($"the request {request.Id?.Text}", turn, route => route.Throttle.AcquireAsync(request), decision => decision.Error);

    public async Task<LimiterDecision> InspectAsync(int turn, string rule, string key) =>
        (await CallAsync($"the bucket {rule}/{key}", turn, route => route.Throttle.InspectAsync(rule, key), found => found?.Error))?.Limiter
        ?? throw new InvalidOperationException($"The rule '{rule}' is lost.");

    public void Print()
    {
        foreach (var route in _routes)
        {
            Console.WriteLine($"Calls through {route}: {_calls.GetValueOrDefault((route, true)):N0} answered, {_calls.GetValueOrDefault((route, false)):N0} failed and repeated.");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        host.Dispose();
    }

    // After a stop of all silos, the client may know no grain types until its next refresh.
    private static bool IsUnknownGrain(Exception error) =>
        error is ArgumentException && error.Message.StartsWith("Could not find an implementation", StringComparison.Ordinal);
}
