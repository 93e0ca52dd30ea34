using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Budgets;
using Throttle.Core.Rules;
using Throttle.Server.Http;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Replay;

/// <summary><c>POST /v1/what-if</c>: replays an access log under the rules in force and under edited ones.</summary>
/// <remarks>One comparison at a time uses one processor of this server, and at most so much memory for lines.</remarks>
internal sealed class WhatIfEndpoint(IRules rules) : IDisposable
{
    /// <summary>The most bytes of a log: 256 MiB. It may be compressed.</summary>
    public const long MaxLogBytes = 256L << 20;

    /// <summary>The most bytes of a compressed log when it is unpacked: 2 GiB. So a small file cannot fill the disk.</summary>
    private const long MaxUnpackedBytes = 2L << 30;

    private static readonly long MemoryBytes = MemoryBudget.FitCache(32 << 20, bytesEach: 1);
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Adds the endpoint to the routes of a host that has it as a service.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var endpoint = routes.ServiceProvider.GetRequiredService<WhatIfEndpoint>();
        routes.MapPost("/v1/what-if", endpoint.CompareAsync).WithTags("Rules").AsApi("whatIf").Needs(TokenPolicies.Read)
            .Takes<Bodies.WhatIfForm>("multipart/form-data").WithMetadata(new RequestSizeLimitAttribute(MaxLogBytes));
    }

    public void Dispose() => _turn.Dispose();

    /// <summary>Compares the active rules with edited ones over recorded traffic</summary>
    /// <remarks>
    /// The body is a form with two files: log, an access log as throttle replay reads it, at most 256 MiB; and rules, the edited rules as YAML. Nothing
    /// changes. The answer is a stream of events with the progress, and the last event has the report. A server makes one comparison at a time.
    /// </remarks>
    /// <param name="request">The request.</param>
    /// <param name="cancellationToken">Cancels the comparison.</param>
    public async Task<ServerSentEventsResult<Bodies.WhatIfStep>> CompareAsync(HttpRequest request, CancellationToken cancellationToken)
    {
        var upload = await WhatIfUpload.ReadAsync(request, cancellationToken).ConfigureAwait(false);
        return TypedResults.ServerSentEvents(StepsAsync(upload, rules.Current, new RuleSet(RuleFileReader.Read(upload.Rules)), cancellationToken));
    }

    private async IAsyncEnumerable<SseItem<Bodies.WhatIfStep>> StepsAsync(
        WhatIfUpload upload, RuleSet before, RuleSet after, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        if (!await _turn.WaitAsync(0, cancellationToken).ConfigureAwait(false))
        {
            yield return new(new(0, Fault: "This server compares other rules now; try again when it has finished."), "report");
            yield break;
        }

        // A slow reader sees fewer steps, and delays nothing.
        var steps = Channel.CreateBounded<Bodies.WhatIfStep>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
        using var left = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var work = Task.Run(() => ReplayAsync(upload, before, after, steps.Writer, left.Token), CancellationToken.None);
        try
        {
            await foreach (var step in steps.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                yield return new(step, step is { Report: null, Fault: null } ? "progress" : "report");
            }
        }
        finally
        {
            await left.CancelAsync().ConfigureAwait(false);
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _turn.Release();
        }
    }

    private static async Task ReplayAsync(
        WhatIfUpload upload, RuleSet before, RuleSet after, ChannelWriter<Bodies.WhatIfStep> steps, CancellationToken cancellationToken)
    {
        try
        {
            using var input = ReplayInput.Open(upload.Log, upload.LogName, MaxUnpackedBytes);
            using var lines = ReplayLines.Read(
                input, new ReplayFormats(new RequestForm()), null, position => Tell(0.2 * position / Math.Max(1, upload.Log.Length)), MemoryBytes, cancellationToken);
            if (lines.Sorted.Count == 0)
            {
                throw new FormatException(lines.FirstUnread is { } first ? $"No line can be read. Line {first.Number}: {first.Fault}." : "The log is empty.");
            }

            var now = await RunAsync(before, lines, done: 0.2).ConfigureAwait(false);
            var then = await RunAsync(after, lines, done: 0.6).ConfigureAwait(false);
            steps.TryWrite(new(1, WhatIfComparison.Of(lines, now, then)));
            steps.Complete();
        }
        catch (Exception e) when (e is FormatException or InvalidDataException)
        {
            steps.TryWrite(new(1, Fault: e.Message));
            steps.Complete();
        }
        catch (Exception e)
        {
            steps.Complete(e);
        }

        void Tell(double done) => steps.TryWrite(new(done));

        Task<ReplayTotals> RunAsync(RuleSet set, ReplayLines lines, double done)
        {
            Action<long> progress = count => Tell(done + (0.4 * count / lines.Sorted.Count));
            return TrafficReplay.RunWithinAsync(
                MemoryBudget.ForTable, set, lines, progress: progress, cancellationToken: cancellationToken);
        }
    }
}
