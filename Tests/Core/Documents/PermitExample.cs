using Throttle.Core;

namespace Throttle.Tests.Core.Documents;

/// <summary>The permit of the documents, compiled and run.</summary>
internal sealed class PermitExample
{
    public int Calls { get; private set; }

    public async Task RunAsync(IThrottle throttle)
    {
        // snippet: permit
        // using Throttle.Core;
        await using var permit = await throttle.PermitAsync([("api", "search")], maxWait: TimeSpan.FromSeconds(10));
        if (await permit.StartAsync() == PermitOutcome.Started)
        {
            await CallAsync();
        }

        // end snippet
    }

    private Task CallAsync()
    {
        Calls++;
        return Task.CompletedTask;
    }
}
