using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Server.Hosting;

namespace Throttle.Server.Webhooks;

/// <summary>Posts work to the URL in its rule.</summary>
/// <remarks>
/// <para>A delivery has the body and the content type of the queued work. <c>Throttle-Rule</c>, <c>Throttle-Key</c> (percent-encoded),
/// <c>Throttle-Id</c> and <c>Throttle-Attempt</c> identify it; <c>Idempotency-Key</c> is unique across rules and keys.</para>
/// <para>The status decides about the result. After 2xx the work is done. After 4xx it has failed for good, except after 408, 421, 423, 425
/// and 429, which concern only this attempt. After any other status, or without an answer, the delivery is retried. So is a refusal with
/// <c>Retry-After</c>, and a 403 whose rate limit is used up; they set the time of the retry. Redirects are not followed.</para>
/// <para><c>traceparent</c> continues the trace of the request that queued the work. If there is a <see cref="WebhookOptions.Secret"/>,
/// deliveries are signed. Their <c>webhook-id</c> is the same in every attempt.</para>
/// <para>The number of concurrent deliveries is limited. The rule's time-out starts only after a delivery has stopped waiting.</para>
/// <para><see cref="WebhookOptions.Allow"/> limits the addresses to which a node may connect.</para>
/// </remarks>
public sealed class WebhookProcessor : IWorkProcessor, IDisposable
{
    // HttpClient also reuses a connection that an HTTP/1.0 server is about to close, and the next attempt then fails. So a target gets
    // pooled connections only while its answers say that it keeps them open.
    private readonly ConcurrentDictionary<string, bool> _keepsAlive = new(StringComparer.Ordinal);
    private readonly HttpClient _pooled;
    private readonly HttpClient _unpooled;
    private readonly TimeProvider _time;
    private readonly DeliveryRoom _room;
    private readonly WebhookOptions _options;

    /// <summary>Creates a processor with its own connections.</summary>
    /// <param name="time">The clock for dates in <c>Retry-After</c> and for signatures.</param>
    /// <param name="options">Limits and signature; null for the defaults.</param>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    public WebhookProcessor(TimeProvider time, WebhookOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(time);
        options ??= new();
        if (options.FindFaults() is { Count: > 0 } faults)
        {
            throw new ArgumentException(string.Join(' ', faults), nameof(options));
        }

        _time = time;
        _options = options;
        _room = new(options.TotalBound, options.TargetBound);
        _pooled = CreateClient(options, TimeSpan.FromMinutes(5));
        _unpooled = CreateClient(options, TimeSpan.Zero);
    }

    /// <inheritdoc/>
    public bool CanProcess(Rule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        return rule.Deliver?.Url is not null;
    }

    /// <summary>The number of current deliveries.</summary>
    public int Active => _room.Active;

    /// <summary>The number of deliveries that are due and wait because too many others are running.</summary>
    public int Waiting => _room.Waiting;

    /// <inheritdoc/>
    public ValueTask<IDisposable?> EnterAsync(Rule rule, CancellationToken stopping)
    {
        ArgumentNullException.ThrowIfNull(rule);
        var target = WebhookTargets.OriginOf(new(rule.Deliver!.Url!));
        return _room.EnterAsync(rule.Id, target, rule.Deliver.Concurrency, stopping);
    }

    /// <inheritdoc/>
    public async ValueTask<WorkResult> ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(delivery);
        var result = await SendAsync(delivery, cancellationToken).ConfigureAwait(false);
        await SocketThreads.LeaveAsync();
        return result;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _pooled.Dispose();
        _unpooled.Dispose();
    }

    private static HttpClient CreateClient(WebhookOptions options, TimeSpan connectionLifetime)
    {
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            PooledConnectionLifetime = connectionLifetime,
            MaxConnectionsPerServer = options.TargetBound.IsStrict ? options.MaxDeliveriesPerTarget : WebhookOptions.MostDeliveries,
            ConnectCallback = options.Allow is { } allowed ? new WebhookTargets(allowed, options.AllowName).ConnectAsync : null,

            // The propagator would send the trace of the code that happens to start the delivery.
            ActivityHeadersPropagator = null,
        };

        // The rule's time-out ends each attempt.
        return new(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }

    private async Task<WorkResult> SendAsync(WorkDelivery delivery, CancellationToken cancellationToken)
    {
        using var request = RequestOf(delivery);
        var target = WebhookTargets.OriginOf(request.RequestUri!);
        var hasCredential = _options.Credentials?.TryAddTo(target, request.Headers) == true;
        var client = _keepsAlive.GetValueOrDefault(target) ? _pooled : _unpooled;
        try
        {
            using var response = await client
                .SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken)
                .ConfigureAwait(false);
            _keepsAlive[target] = response.Version > HttpVersion.Version10
                || response.Headers.Connection.Contains("keep-alive", StringComparer.OrdinalIgnoreCase);
            return await ResultOfAsync(response, delivery, cancellationToken).ConfigureAwait(false);
        }
        catch (HttpRequestException e) when (hasCredential && e.HttpRequestError == HttpRequestError.InvalidResponse)
        {
            // The exception quotes the answer, which can repeat the credential.
            return WorkResult.Retry($"{request.RequestUri!.Authority} sent an answer that is not valid HTTP.");
        }
        catch (HttpRequestException e)
        {
            return WorkResult.Retry($"{request.RequestUri!.Authority} could not be reached: {e.Message}") with { Exception = e };
        }
    }

    private HttpRequestMessage RequestOf(WorkDelivery delivery)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, delivery.Rule.Deliver!.Url);
        request.Content = new ReadOnlyMemoryContent(delivery.Work.Payload);
        if (delivery.Work.ContentType is { } type)
        {
            request.Content.Headers.TryAddWithoutValidation("Content-Type", type);
        }

        request.Headers.UserAgent.Add(new ProductInfoHeaderValue("Throttle", null));
        request.Headers.Add("Throttle-Rule", delivery.Rule.Id);
        request.Headers.Add("Throttle-Key", Uri.EscapeDataString(delivery.Key));
        request.Headers.TryAddWithoutValidation("Throttle-Id", delivery.Work.Id);
        request.Headers.Add("Throttle-Attempt", delivery.Attempt.ToString(CultureInfo.InvariantCulture));
        request.Headers.Add("Idempotency-Key", MessageId(delivery));
        if (delivery.Work.TraceParent is { } trace)
        {
            request.Headers.TryAddWithoutValidation("traceparent", trace);
        }

        Sign(request, delivery);
        return request;
    }

    private void Sign(HttpRequestMessage request, WorkDelivery delivery)
    {
        if (_options.Secret is { } secret)
        {
            var (id, now) = (MessageId(delivery), _time.GetUtcNow().ToUnixTimeSeconds());
            request.Headers.Add("webhook-id", id);
            request.Headers.Add("webhook-timestamp", now.ToString(CultureInfo.InvariantCulture));
            request.Headers.TryAddWithoutValidation("webhook-signature", secret.Sign(id, now, delivery.Work.Payload.Span));
        }
    }

    /// <summary>Returns an id that is unique across all rules and keys. It has no dots, because dots separate the signed parts.</summary>
    private static string MessageId(WorkDelivery delivery)
    {
        var name = BucketKey.Of(delivery.Rule.BucketsId, delivery.Key, delivery.Work.Id);
        return "msg_" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, 16));
    }

    private async ValueTask<WorkResult> ResultOfAsync(
        HttpResponseMessage response, WorkDelivery delivery, CancellationToken cancellationToken)
    {
        // The last attempt is no probe: if it came too early, the item would become a dead letter.
        var refusals = delivery.Attempt - 1;
        var isNextLast = delivery.Attempt + 1 >= delivery.Rule.Deliver!.Attempts;
        int? probes = isNextLast ? null : refusals;
        var isLimit = RefusalWait.IsRateLimit(response, _time, probes, out var wait);
        wait ??= await SecondaryLimit.WaitOfAsync(response, refusals, cancellationToken).ConfigureAwait(false);
        if (isLimit || wait is not null)
        {
            return WorkResult.Retry(ReasonOf(response), wait ?? TimeSpan.Zero) with { IsRateLimited = true };
        }

        if (response.IsSuccessStatusCode)
        {
            return WorkResult.Done;
        }

        if (RefusalWait.OfRetryAfter(response, _time) is { } named)
        {
            return WorkResult.Retry(ReasonOf(response), named);
        }

        if ((int)response.StatusCode is >= 400 and < 500 and not (408 or 421 or 423 or 425))
        {
            return WorkResult.Failed(ReasonOf(response));
        }

        // Many APIs add their limits to every answer. A wait pauses the whole key, so only a limit that is used up counts.
        return WorkResult.Retry(ReasonOf(response), RefusalWait.OfSpentLimit(response, _time, probes) ?? TimeSpan.Zero);
    }

    private static string ReasonOf(HttpResponseMessage response) =>
        $"{response.RequestMessage!.RequestUri!.Authority} answered {(int)response.StatusCode}.";
}
