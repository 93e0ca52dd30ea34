using System.Net;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Throttle.Core.Regions;
using Throttle.Core.Time;

namespace Throttle.AspNetCore.Regions;

/// <summary>
/// Reports the permits granted by this region to one peer after each change. From time to time it also checks how much the peer knows.
/// </summary>
internal sealed partial class PeerLink : IDisposable
{
    // The limit for all keys of a page together. With escapes and numbers, a page then stays well below the largest allowed body.
    private const int MaxKeyLength = 64 * 1024;
    private const int MaxAnswerBytes = 64 * 1024;
    private const int MaxDoublings = 5;
    private static readonly TimeSpan Patience = Timeouts.OfStep(TimeSpan.FromSeconds(10));
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    private readonly IRegionLog _own;
    private readonly RegionMeter _meter;
    private readonly PeerSettings _options;
    private readonly Uri _endpoint;
    private readonly ILogger _log;
    private readonly HttpClient _http;
    private readonly Random _random;
    private readonly SemaphoreSlim _exchanging = new(1);
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private long _through;
    private int _failed;

    public PeerLink(Uri endpoint, IRegionLog own, RegionMeter meter, PeerSettings options, ILogger log)
    {
        (_endpoint, _own, _meter, _options, _log) = (endpoint, own, meter, options, log);

        // The time-out is in real time, because it is about a machine, not about a bucket.
        _http = new(options.CreateHandler()) { Timeout = Patience, MaxResponseContentBufferSize = MaxAnswerBytes };

        // The random numbers only spread the retries over time. They differ for each pair of nodes.
        _random = new(options.JitterSeed ?? unchecked((int)own.Incarnation) ^ StringComparer.Ordinal.GetHashCode(Name));
    }

    /// <summary>The host and port of the peer's address.</summary>
    public string Name => _endpoint.Authority;

    /// <summary>The number of changes that the peer does not know yet.</summary>
    public long Behind => Math.Max(0, _own.Version - Volatile.Read(ref _through));

    /// <summary>Signals a change. Never blocks.</summary>
    public void Wake() => _changes.Writer.TryWrite(true);

    /// <summary>Exchanges until it is cancelled. Never throws.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            await ExchangeAsync(cancellationToken).ConfigureAwait(false);
            await PauseAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Reports all changes that the peer does not know yet.</summary>
    /// <returns>Whether the peer now knows everything.</returns>
    public async Task<bool> ExchangeAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _exchanging.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return false;
        }

        try
        {
            _changes.Reader.TryRead(out _);
            await SendAllAsync(cancellationToken).ConfigureAwait(false);
            if (Interlocked.Exchange(ref _failed, 0) > 0)
            {
                LogReached(_log, Name);
            }

            return true;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // Any error may be temporary, so the link retries. It logs only the first failure, because a peer may be down for days.
            _meter.CountFailure(this);
            if (Interlocked.Increment(ref _failed) == 1)
            {
                LogFailed(_log, Name, ReasonOf(e));
            }

            return false;
        }
        catch (Exception)
        {
            return false;
        }
        finally
        {
            _exchanging.Release();
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        _exchanging.Dispose();
    }

    private static string ReasonOf(Exception e) => e switch
    {
        OperationCanceledException => $"no answer for {Patience.TotalSeconds:0} s",
        HttpRequestException { InnerException: { } inner } => FirstLine(inner),
        _ => FirstLine(e),
    };

    private static string FirstLine(Exception e) => e.Message.Split('\r', '\n')[0];

    private async Task PauseAsync(CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref _failed) is > 0 and var failed)
        {
            var pause = FirstPause * (1 << Math.Min(failed - 1, MaxDoublings));
            await Task.Delay((pause < LongestPause ? pause : LongestPause) * (0.5 + (_random.NextDouble() / 2)), _options.Time, cancellationToken)
                .ConfigureAwait(false);
            return;
        }

        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var check = Task.Delay(_options.CheckInterval, _options.Time, waiting.Token);
        var change = _changes.Reader.WaitToReadAsync(waiting.Token).AsTask();
        var first = await Task.WhenAny(check, change).ConfigureAwait(false);
        await waiting.CancelAsync().ConfigureAwait(false);
        if (first == change)
        {
            await Task.Delay(_options.Interval, _options.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task SendAllAsync(CancellationToken cancellationToken)
    {
        var hasGoneBack = false;
        while (true)
        {
            var page = _own.ReadPage(_through, maxKeyLength: MaxKeyLength);
            var heard = await SendAsync(page, cancellationToken).ConfigureAwait(false);
            if (heard < page.Through)
            {
                // The peer knows less than expected, because it or this node has restarted. Accept this only once, or the loop might never end.
                if (hasGoneBack || heard > page.After)
                {
                    throw new HttpRequestException($"the peer confirms version {heard}, but received versions {page.After} to {page.Through}");
                }

                hasGoneBack = true;
            }

            Volatile.Write(ref _through, Math.Min(heard, page.Through));
            if (heard >= page.Through)
            {
                _meter.CountSent(this, page.Entries.Count);
                if (page.IsLast)
                {
                    return;
                }
            }
        }
    }

    /// <returns>The version up to which the peer knows all changes.</returns>
    private async Task<long> SendAsync(RegionPage page, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, _endpoint) { Content = JsonContent.Create(page, RegionJson.Default.RegionPage) };
        request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {_options.Token()}");
        using var response = await _http.SendAsync(request, cancellationToken).ConfigureAwait(false);
        var body = await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);

        // The server completes reads on the threads of its sockets, which other connections wait for.
        await Task.CompletedTask.ConfigureAwait(Thread.CurrentThread.IsThreadPoolThread ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);
        return response.StatusCode == HttpStatusCode.OK && AnswerIn(body) is { } answer
            ? answer.Through
            : throw new HttpRequestException(Refusal(response.StatusCode, body));
    }

    /// <summary>Reads the answer in a body; null if the body is not an answer of a Throttle node.</summary>
    private static RegionAnswer? AnswerIn(byte[] body)
    {
        try
        {
            return JsonSerializer.Deserialize(body, RegionJson.Default.RegionAnswer) is { Region: not null } answer ? answer : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string Refusal(HttpStatusCode status, byte[] body)
    {
        try
        {
            using var problem = JsonDocument.Parse(body);
            if (problem.RootElement.ValueKind == JsonValueKind.Object && problem.RootElement.TryGetProperty("detail", out var detail))
            {
                return $"it answers {(int)status}: {detail}";
            }
        }
        catch (JsonException)
        {
            // The body comes from a server that is no Throttle node.
        }

        return $"it answers {(int)status}, which is no answer of a Throttle node";
    }

    [LoggerMessage(1, LogLevel.Warning, "Permits granted here could not be reported to the peer {Peer}: {Reason}. Decisions continue, and the report is retried until it succeeds")]
    private static partial void LogFailed(ILogger log, string peer, string reason);

    [LoggerMessage(2, LogLevel.Information, "Permits granted here are reported to the peer {Peer} again")]
    private static partial void LogReached(ILogger log, string peer);
}
