using System.Collections.Concurrent;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Server.Hosting;
using Throttle.Silo;

namespace Throttle.Tests.Cluster.Releases.Harness;

/// <summary>
/// The silo of the product, without its refusal to use stored data on a virtual clock. It takes queued work itself, and lists the
/// attempts at <c>/deliveries</c>. The first attempt of an item fails for good if its id begins with "fail", and for
/// now if it is "retry".
/// </summary>
internal sealed class FixtureEngine(Action<IServiceCollection> configure) : IEngine, IWorkProcessor, IAsyncDisposable
{
    private readonly SiloEngine _silo = new();
    private readonly ConcurrentQueue<object> _deliveries = new();

    public IReadOnlyList<OptionSection> Options => _silo.Options;

    public bool WatchesRules => false;

    public async Task AddToAsync(WebApplicationBuilder builder, EngineContext context, CancellationToken cancellationToken)
    {
        await _silo.AddToAsync(builder, context, cancellationToken);
        configure(builder.Services.AddSingleton<IWorkProcessor>(this));
    }

    public IRules RulesOf(IServiceProvider services) => _silo.RulesOf(services);

    public void MapEndpoints(IEndpointRouteBuilder routes)
    {
        _silo.MapEndpoints(routes);
        routes.MapGet("/deliveries", context => context.Response.WriteAsJsonAsync(_deliveries.ToArray(), FixtureFiles.Compact, context.RequestAborted));
    }

    public bool CanProcess(Rule rule) => true;

    public ValueTask<WorkResult> ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken)
    {
        var work = delivery.Work;
        _deliveries.Enqueue(new { work.Id, Text = Encoding.UTF8.GetString(work.Payload.Span), work.ContentType, delivery.Attempt, delivery.EnqueuedAt });
        return new((work.Id, delivery.Attempt) switch
        {
            (_, 1) when work.Id.StartsWith("fail", StringComparison.Ordinal) => WorkResult.Failed("no such address"),

            // Longer than the backoff of the rule, which has a random part.
            ("retry", 1) => WorkResult.Retry("mailbox busy", TimeSpan.FromMinutes(5)),
            _ => WorkResult.Done,
        });
    }

    public ValueTask DisposeAsync() => _silo.DisposeAsync();
}
