using System.Collections.Concurrent;
using System.Threading.Channels;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <summary>
/// Answers the requests of one stream. They start in the order in which they come, and those that wait hold up no other. A client that does not read
/// its answers is not read, either.
/// </summary>
internal sealed class RemoteStream(RemoteAnswers answers, FailClosedFeed failClosed, HttpContext context, int maxRequests, CancellationToken aborted)
{
    private const int MaxUnsent = 1_000;
    private const int MaxUnflushed = 100;

    private static readonly Wire.AcquireEachResponse StopNotice = new();

    private readonly ConcurrentDictionary<ulong, CancellationTokenSource> _open = new();
    private readonly UnconfirmedAnswers _unconfirmed = new(maxRequests);
    private readonly Channel<Wire.AcquireEachResponse> _answered = Channel.CreateBounded<Wire.AcquireEachResponse>(MaxUnsent);

    // The stream itself is one of them.
    private int _unfinished = 1;

    // The source for the next request. It is reused until a request is not answered at once.
    private CancellationTokenSource? _unused;

    /// <summary>Completes when the client has sent its last request, and all are answered.</summary>
    public async Task RunAsync(IAsyncStreamReader<Wire.AcquireEachRequest> requests, IServerStreamWriter<Wire.AcquireEachResponse> responses)
    {
        var sending = SendAsync(responses);
        try
        {
            using var stopping = context.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested
                .UnsafeRegister(_ => _answered.Writer.TryWrite(StopNotice), null);
            while (await requests.MoveNext(aborted).ConfigureAwait(false))
            {
                if (failClosed.TakeChange() is { } rules)
                {
                    await SendAsync(new Wire.AcquireEachResponse { FailClosed = rules }).ConfigureAwait(false);
                }

                await StartAsync(requests.Current).ConfigureAwait(false);
            }
        }
        finally
        {
            _unused?.Dispose();
            Finish();
            await sending.ConfigureAwait(false);
        }
    }

    private async ValueTask StartAsync(Wire.AcquireEachRequest request)
    {
        if (request.Cancel || request.Abandon)
        {
            await GiveUpAsync(request).ConfigureAwait(false);
            return;
        }

        if (request.Overdue != 0)
        {
            Interlocked.Increment(ref _unfinished);
            _ = TakeBackOverdueAsync(request.Number, _unconfirmed.Abandon(request.Overdue));
            return;
        }

        var isInUse = request.Requests.Any(one => one.Wait is not null) && _open.ContainsKey(request.Number);
        if (_unfinished > maxRequests || isInUse)
        {
            await SendAsync(Refusal(request.Number)).ConfigureAwait(false);
            return;
        }

        // The request reaches its buckets before this returns, so that a later one cannot overtake it.
        var cancelling = _unused ??= CancellationTokenSource.CreateLinkedTokenSource(aborted);
        var unconfirmed = _unconfirmed.Add(request);
        var deciding = answers.DecideAsync(context, request, unconfirmed, cancelling.Token);
        if (deciding.IsCompletedSuccessfully)
        {
            await AnswerAsync(deciding.Result, unconfirmed).ConfigureAwait(false);
            return;
        }

        _unused = null;
        _open.TryAdd(request.Number, cancelling);
        Interlocked.Increment(ref _unfinished);
        _ = SendLaterAsync(deciding, unconfirmed, cancelling);
    }

    private async ValueTask GiveUpAsync(Wire.AcquireEachRequest request)
    {
        await CancelAsync(request.Number).ConfigureAwait(false);
        if (request.Abandon && _unconfirmed.Abandon(request.Number) is { } decisions)
        {
            Interlocked.Increment(ref _unfinished);
            _ = TakeBackAsync(decisions);
        }
    }

    private async ValueTask CancelAsync(ulong number)
    {
        try
        {
            await (_open.TryGetValue(number, out var open) ? open.CancelAsync() : Task.CompletedTask).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            // The request has just been decided.
        }
    }

    private async Task SendLaterAsync(
        ValueTask<Wire.AcquireEachResponse> deciding, UnconfirmedAnswer? unconfirmed, CancellationTokenSource cancelling)
    {
        var answer = await deciding.ConfigureAwait(false);
        _open.TryRemove(new(answer.Number, cancelling));
        cancelling.Dispose();
        await AnswerAsync(answer, unconfirmed).ConfigureAwait(false);
        Finish();
    }

    /// <summary>Sends an answer, or takes it back if the client has gone.</summary>
    private ValueTask AnswerAsync(Wire.AcquireEachResponse answer, UnconfirmedAnswer? unconfirmed) =>
        aborted.IsCancellationRequested && unconfirmed?.Abandon() is { } decisions
            ? new(answers.TakeBackAsync(decisions))
            : SendAsync(answer);

    private async Task TakeBackAsync(IReadOnlyList<Decision> decisions)
    {
        await answers.TakeBackAsync(decisions).ConfigureAwait(false);
        Finish();
    }

    private async Task TakeBackOverdueAsync(ulong number, IReadOnlyList<Decision>? decisions)
    {
        var isReturned = decisions is not null && await answers.TakeBackOverdueAsync(decisions).ConfigureAwait(false);
        await SendAsync(new Wire.AcquireEachResponse { Number = number, Returned = isReturned }).ConfigureAwait(false);
        Finish();
    }

    private void Finish()
    {
        if (Interlocked.Decrement(ref _unfinished) == 0)
        {
            _answered.Writer.TryComplete();
        }
    }

    private async ValueTask SendAsync(Wire.AcquireEachResponse answer)
    {
        try
        {
            await _answered.Writer.WriteAsync(answer, aborted).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or ChannelClosedException)
        {
            // The client has gone.
        }
    }

    /// <summary>Sends the answers. Those that are ready at the same time leave together.</summary>
    private async Task SendAsync(IServerStreamWriter<Wire.AcquireEachResponse> responses)
    {
        var buffered = new WriteOptions(WriteFlags.BufferHint);
        var unflushed = 0;
        var isStopAnnounced = false;
        try
        {
            await foreach (var answer in _answered.Reader.ReadAllAsync(aborted).ConfigureAwait(false))
            {
                // Only after the notice does a client continue a refused wait at another server.
                isStopAnnounced |= ReferenceEquals(answer, StopNotice);
                if (!isStopAnnounced && answers.AreWaitsCut)
                {
                    await responses.WriteAsync(StopNotice, aborted).ConfigureAwait(false);
                    isStopAnnounced = true;
                }

                unflushed = _answered.Reader.TryPeek(out _) && unflushed < MaxUnflushed ? unflushed + 1 : 0;
                responses.WriteOptions = unflushed > 0 ? buffered : WriteOptions.Default;
                await responses.WriteAsync(answer, aborted).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or InvalidOperationException or IOException)
        {
            // The client has gone.
            _answered.Writer.TryComplete();
        }
    }

    private Wire.AcquireEachResponse Refusal(ulong number) => new()
    {
        Number = number,
        Errors =
        {
            _open.ContainsKey(number)
                ? RemoteAnswers.ErrorOf(ApiProblem.InvalidField("number", $"{number}, which is in use", "another number"))
                : RemoteAnswers.ErrorOf(new ApiProblem(429, "overloaded", $"The stream has {maxRequests} requests that are not answered; wait for some of them.")),
        },
    };
}
