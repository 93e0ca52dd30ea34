using System.Net;
using Throttle.AspNetCore.Outgoing;

namespace Throttle.Testing.Book.Steps;

/// <summary>The outgoing handler makes a call, which the API answers with 503 and <c>Retry-After: 1</c>. It costs one permit.</summary>
internal sealed record CallApi(Customer Customer) : BookStep
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    protected override string Text => $"call an API that pauses, as {Customer}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (run.Book.LinesOf(Customer) is not { Length: > 0 } lines)
        {
            return false;
        }

        Acquire.Announce(run, lines, 1);
        var options = new ThrottleHandlerOptions { TimeProvider = run.Clock, MaxWait = TimeSpan.Zero, Ask = _ => Customer.Request(run.Book, 1) };
        using var client = new HttpMessageInvoker(new ThrottleHandler(run.Throttle, options) { InnerHandler = new PausingApi() });
        using var call = new HttpRequestMessage(HttpMethod.Get, "https://api.test");
        using var answer = await client.SendAsync(call, CancellationToken.None);
        if (answer.StatusCode == HttpStatusCode.ServiceUnavailable)
        {
            Array.ForEach(lines, line => line.Take(1));
            run.Book.PausedUntil = run.Host.Now + Pause;
        }
        else
        {
            Acquire.CheckRefusal(lines, 1);
        }

        await run.Host.PassAsync(2 * Pause);
        return await new Look(Customer).RunAsync(run);
    }

    private sealed class PausingApi : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.ServiceUnavailable) { Headers = { RetryAfter = new(Pause) } });
    }
}
